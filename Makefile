# Every target works from a bare clone: it makes its own .venv from constraints.txt (exact versions, with hashes).
# PYTHON names its interpreter. Without PYTHON, a working .venv stays, and a new one comes from python3.

REQUIRED_PYTHON := $(shell sed -n 's/^requires-python = ">=\(.*\)"/\1/p' pyproject.toml)
VENV := .venv
comma := ,
VERSION = $(shell sed -n 's/^VERSION = "\(.*\)"/\1/p' src/fivespot/_version.py)
BIN := $(VENV)/bin
PYTEST := $(BIN)/python -m pytest -p no:cacheprovider --durations=10
FAST := -n logical --dist loadgroup
# `make test TIER=fast` has all cases that need no real server, in their full sizes.
TIER := quick
LIVE := $(PYTEST) --dist loadgroup
# On two cores, more workers gain nothing. Each worker starts its own control plane: 700 MB.
LIVE_WORKERS ?= 4
# The tests start hundreds of commands. Without stored byte code, each of them compiles the sources again.
export PYTHONDONTWRITEBYTECODE :=
# The order of a set decides the order of requests. Like the other seeds, it is the same in every run.
export PYTHONHASHSEED := $(or $(FIVESPOT_SEED),0)

# tests/README.md says where these CRDs come from.
export FIVESPOT_PROVIDER_CRDS ?= $(abspath ../shared/crds)
# With this, Go's compiler and the API servers need a third less processor time, and a third more memory.
programs test-slow test-oldest: export GOGC ?= 400

.PHONY: demo help test test-fast crds programs test-slow test-oldest test-release run-newest test-packaging test-memory test-k0s
.PHONY: lint bench format generate install agent image tag release tools clean FORCE
.DELETE_ON_ERROR:

demo: $(VENV)/.demo ## a day of the examples, on a cluster in this process; on a terminal, a live table
	$(BIN)/5spot sandbox

help: ## these targets
	@sed -n 's/^$$([A-Z]*:%=\([a-z-]*\)%):.* ## /\1NAME: ## /; s/^\([a-zA-Z0-9-]*\):.* ## /\1|/p' Makefile | \
	  awk -F '|' '{ printf "%-18s %s\n", $$1, $$2 }'

test: $(VENV)/.installed ## lint, and the tests that need no real server, in their quick sizes
	@$(MAKE) --no-print-directory --jobs 2 lint test-fast

test-fast: $(VENV)/.installed ## these tests without lint; tests/support/sizes.py has the sizes
	$(PYTEST) $(FAST) --tier=$(TIER)

crds: $(VENV)/.installed ## fail if the CRDs of providers are missing; test-slow only skips their tests
	@$(BIN)/python -m tests.support.provider_crds

programs: $(VENV)/.installed tools ## build what the slow tests run: Kubernetes, Cluster API, containerd, the image; cached
	$(BIN)/python -m tests.support.gobuild

test-slow: programs ## what takes a real Kubernetes, Cluster API, node or Prometheus, as far as CI runs it
	$(LIVE) -n $(LIVE_WORKERS) --timeout 1200 --tier=slow

# The parts of `make test-release`, and their paths. A part leaves out the paths of all other parts.
live-files = $(foreach name,$(1),$(wildcard tests/live/test_$(name).py))
part.walks := tests/core
part.packaging := tests/packaging
part.cluster-api := tests/live/k0smotron $(call live-files,cluster_api* migration owners removals)
part.agent := $(call live-files,agent* ansible everyday after_the_trial node_agent memory_limit)
part.jobs := $(call live-files,job* kueue flux)
part.kubelet := $(call live-files,dead_desk installation long_grace node_registers_again real_node stopwatch volumes)
part.desktop := $(call live-files,server stock_desktop)
part.sleep := $(call live-files,sleeping_desk)
part.no-controller := $(call live-files,ending_pods_by_hand)
part.engines := tests/live/engines
part.spark := tests/live/engines
part.live := tests/live
part.rest := tests
# Parts with the same path divide its cases.
cases.engines := not spark
cases.spark := spark
HEAVY := rest walks packaging live cluster-api agent kubelet jobs desktop sleep no-controller engines spark
PARTS := newest $(HEAVY)
# Empty while the checkout has changes: then no commit has passed.
commit = $(shell test -z "$$(git status --porcelain)" && git rev-parse HEAD)

test-release: ## what is too long or heavy for CI, part by part; a release requires it
	@$(MAKE) --no-print-directory --jobs 1 --keep-going $(PARTS:%=test-release-%)

$(PARTS:%=test-release-%): test-release-%: ## one part, unless it has passed on this commit
	@commit=$(commit); passed=build/passed/$*; \
	if [ -n "$$commit" ] && grep -qsx "$$commit" $$passed; then echo "$*: has passed on $$commit"; else \
	  FIVESPOT_REQUIRE_LIVE=1 $(MAKE) --no-print-directory run-$* && mkdir -p build/passed && echo $$commit >$$passed; fi

$(HEAVY:%=run-%): export GOGC ?= 400
$(HEAVY:%=run-%): run-%: crds programs /usr/bin/prometheus-alertmanager /usr/bin/qemu-system-x86_64 /usr/bin/tini /etc/java-17-openjdk /usr/bin/wine
	$(LIVE) -n $(LIVE_WORKERS) --timeout 3600 --tier=release -k "$(cases.$*)" $(part.$*) \
	  $(addprefix --ignore=,$(foreach other,$(filter-out $*,$(HEAVY)),$(part.$(other))))

# conda-forge has no Alertmanager, and Debian's does not start if it is only unpacked.
/usr/bin/prometheus-alertmanager:
	apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $(@F)

/usr/bin/qemu-system-x86_64:
	apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
	  qemu-system-x86 openssh-client e2fsprogs

/usr/bin/wine:
	apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends wine wine64

# For Dask, Ray and Spark.
/usr/bin/tini /etc/java-17-openjdk:
	apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
	  tini openjdk-17-jre-headless python3-venv openssl

# The fast tests with the newest dependencies, as `pipx install` chooses them.
run-newest: $(VENV)/.installed
	$(BIN)/python -m venv --clear build/newest
	build/newest/bin/python -m pip install --quiet --upgrade pip
	build/newest/bin/python -m pip install --quiet --no-compile --group dev --editable '.[agent,exchanges,ical]'
	$(PYTEST:$(BIN)/%=build/newest/bin/%) $(FAST) --tier=fast --timeout 1200

test-packaging: $(VENV)/.installed ## of the slow tests, only those of wheel, chart, image, agent and release
	$(PYTEST) -n $(LIVE_WORKERS) --dist loadgroup --timeout 2400 --tier=all tests/packaging

# The oldest Kubernetes that the README promises.
OLDEST := 1.30

test-oldest: $(VENV)/.installed build/kubernetes-$(OLDEST)/.ready ## installation, admission, a day and a reclaim on the oldest promised Kubernetes
	FIVESPOT_CONTROL_PLANE=build/kubernetes-$(OLDEST)/bin $(LIVE) -n 2 --timeout 1200 --tier=oldest tests/live

test-k0s: $(VENV)/.installed ## loans with the real k0smotron and k0s, whose paths tests/README.md asks for; in no tier
	@$(BIN)/python -m tests.support.k0s.programs
	FIVESPOT_REQUIRE_LIVE=1 $(PYTEST) --tier=all --verbose --timeout 1800 tests/k0s

# `group` is a limited control group of this machine. `v1` and `v2` are guests in qemu.
PLACES ?= group v1 v2
# With a real kubelet, `v1` is a limited group, and `v2` is a guest. A limited group needs root.
KUBELETS ?= v1 v2
RUNS ?= 10
# The number of busy loops beside the experiments.
BUSY ?= 0
experiment = $(if $(2),$(BIN)/python -m tests.support.memory.$(1) --agent $< --kernel build/guest/vmlinuz --runs $(RUNS) $(2),true)

test-memory: build/5spot-agent build/guest/modules $(VENV)/.installed ## pods and the owner compete for memory; not in CI
	@for _ in $$(seq $(BUSY)); do while kill -0 $$$$ 2>/dev/null; do :; done & done; \
	$(call experiment,experiment,$(PLACES)) && $(call experiment,with_kubelet,$(KUBELETS))

build/guest/vmlinuz:
	rm -rf $(@D) && mkdir -p $(@D)
	cd $(@D) && apt-get download $$(apt-cache depends linux-image-cloud-amd64 | awk '/Depends/ { print $$2 }')
	dpkg-deb --fsys-tarfile $(@D)/*.deb | tar --extract --to-stdout --wildcards './boot/vmlinuz-*' > $@

build/guest/modules: build/guest/vmlinuz
	mkdir -p $@
	dpkg-deb --fsys-tarfile $(@D)/*.deb | tar --extract --touch --directory $@ --transform 's,.*/,,' \
	  --wildcards '*/virtio/*.ko' '*/virtio_net.ko' '*failover.ko'

# Installs conda packages in the folder of the target.
define from-conda-forge
@command -v micromamba >/dev/null || { echo "install micromamba: $(1) come from conda-forge" >&2; exit 1; }
rm -rf $(@D)
micromamba create --quiet --yes --prefix "$(abspath $(@D))" --override-channels --channel conda-forge $(1)
@touch $@
endef

build/kubernetes-%/.ready:
	$(call from-conda-forge,kubernetes-server=$* kubernetes-client=$* etcd)

build/python-%/.ready:
	$(call from-conda-forge,python=$*)

tools: build/tools/.ready ## helm, cosign, syft and actionlint, in build/tools/bin
tools: build/helm3/.ready build/uv/.ready build/ansible/.ready

build/ansible/.ready:
	$(call from-conda-forge,ansible-core=2.19)

build/uv/.ready:
	$(call from-conda-forge,uv=0.12)

build/helm3/.ready:
	$(call from-conda-forge,kubernetes-helm=3.19)

build/tools/.ready:
	$(call from-conda-forge,kubernetes-helm=4.2 cosign=3.0.4 syft=1.44 actionlint=1.7)

lint: $(VENV)/.installed ## formatting, lint, import contracts, strict types
	$(BIN)/ruff format --check .
	$(BIN)/ruff check .
	$(BIN)/lint-imports --no-cache
	$(BIN)/mypy -p fivespot

bench: $(VENV)/.installed ## figures; never fails on a time
	$(BIN)/python -m pytest --tier=all tests/bench -p no:cacheprovider --benchmark-disable-gc -s -q

format: $(VENV)/.ready ## rewrite the sources as lint wants them
	$(BIN)/ruff format .
	$(BIN)/ruff check --fix .

generate: $(VENV)/.installed ## the committed files that are made from the models, and the copies of deploy/
	$(BIN)/5spot crds --output deploy/crds
	$(BIN)/5spot docs api --output docs/api.md
	$(BIN)/python -m tests.docs.command_reference
	$(BIN)/python -m deploy.copies

install: $(VENV)/.installed ## the commands 5spot and 5spot-agent, in .venv/bin

agent: build/5spot-agent ## the node agent as one static file, for this machine's architecture; on Debian 12

build/5spot-agent: $(VENV)/.ready $(shell find adapters agent core deploy/node-agent/single-file -name '*.py' -o -name '*.c')
	deploy/node-agent/single-file/build.py $(VENV)/lib/python3*/site-packages $@

# BUILDER may also be docker or podman. BASE names the two base images of deploy/image/base.sh.
BUILDER ?= buildah
IMAGE ?= localhost/5spot:$(VERSION)
pip-setting = $(shell $(BIN)/python -m pip config list | sed -n "s/^[^.]*[.]$(1)='\(.*\)'$$/\1/p" | head -n 1)

image: $(VENV)/.ready ## the image of 5spot and 5spot-agent; its packages come from the index that pip uses here
	$(BUILDER) build --tag $(IMAGE) --file deploy/Containerfile \
	  $(if $(BASE),--build-arg BASE=$(BASE) --build-arg DEBIAN=$(BASE)-agent) \
	  $(addprefix --build-arg PIP_INDEX_URL=,$(call pip-setting,index-url)) \
	  $(addprefix --build-arg PIP_CERT=/run/secrets/ca --secret id=ca$(comma)src=,$(call pip-setting,cert)) .

# The workflow builds a release only from a tag with this message.
tag: ## run all three tiers of tests, and tag the commit if they pass
	@test -z "$$(git status --porcelain)" || { echo "commit your changes first: the tag must name what was tested" >&2; exit 1; }
	commit=$$(git rev-parse HEAD) && .ci/run crds && .ci/run && .ci/run test-release && \
	  git tag --message "Passed all three tiers" v$(VERSION) $$commit

# IMAGE_ARCHIVE names an image that is already built from this checkout, as `docker save` writes it.
DIST ?= dist
save-image = $(if $(findstring buildah,$(BUILDER)),push $(IMAGE) docker-archive:$(1):$(IMAGE),save --output $(1) $(IMAGE))

release: $(VENV)/.ready tools ## all files of a release in dist/, signed with COSIGN_KEY (deploy/release/README.md)
	@test -n "$(COSIGN_KEY)" || { echo "name the signing key: make release COSIGN_KEY=FILE (deploy/release/README.md)" >&2; exit 1; }
ifndef IMAGE_ARCHIVE
	$(MAKE) image
	rm -f build/release-image.tar
	$(BUILDER) $(call save-image,build/release-image.tar)
endif
	PATH="$(abspath build/tools/bin):$$PATH" PYTHONPATH=src $(BIN)/python -m deploy.release.assemble \
	  --image "$(or $(IMAGE_ARCHIVE),build/release-image.tar)" --key "$(COSIGN_KEY)" --output "$(DIST)"

$(VENV)/pyvenv.cfg: FORCE
	@sh deploy/venv.sh $(VENV) $(REQUIRED_PYTHON) $(PYTHON)

PIP_INSTALL := $(BIN)/python -m pip install --disable-pip-version-check
# The environment reads the checkout: an edit needs no install.
INSTALL_CHECKOUT := $(PIP_INSTALL) --quiet --no-deps --no-build-isolation --editable .

# Installs the packages of a file. Python compiles what it imports; to compile every package here would double the time.
define install-locked
@($(PIP_INSTALL) --no-compile --require-hashes -r $(1) && echo complete) | awk -v all="$$(grep -c == $(1))" ' \
    /^(Collecting|Requirement already)/ && ++n % 20 == 0 { print "  " n " of " all " packages"; fflush() } \
    /^Installing/ { print "  unpacking them"; fflush() } \
    /^complete$$/ { done = 1 } \
    END { exit !done }'
@rm -f $(VENV)/.unfinished
endef

$(VENV)/.ready: $(VENV)/pyvenv.cfg constraints.txt
	@echo "installing all packages of constraints.txt: about a minute"
	$(call install-locked,constraints.txt)
	@touch $@

# mypy and import-linter need the package as one tree. Git ignores these links, and no build reads them.
LINKS := $(addprefix src/fivespot/,adapters agent cli core)

$(LINKS):
	ln -s ../../$(@F) $@

$(VENV)/.demo: $(VENV)/pyvenv.cfg constraints.txt pyproject.toml | $(LINKS)
	@echo "installing the packages of constraints.txt that the commands need: about half a minute"
	@$(BIN)/python deploy/image/locked.py >$(VENV)/demo.txt
	$(call install-locked,$(VENV)/demo.txt)
	$(INSTALL_CHECKOUT)
	@touch $@

$(VENV)/.installed: $(VENV)/.ready pyproject.toml | $(LINKS)
	$(INSTALL_CHECKOUT)
	@touch $@ $(VENV)/.demo

clean: ## what this Makefile made
	rm -rf $(VENV) $(LINKS) build dist *.egg-info src/*.egg-info .pytest_cache .mypy_cache .ruff_cache .hypothesis
