# The logic is in the Makefile. deploy/release/README.md names the secrets of the job `release`.
name: build
on:
  pull_request:
  workflow_dispatch: # to try the job `packaging` before a tag
  push:
    branches: [main]
    tags: ["v*"]
permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - uses: actions/setup-python@v6
      with:
        python-version: "3.15"
    - run: make demo
    - run: make test TIER=fast

  packaging:
    if: github.ref_type == 'tag' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - name: Install micromamba with the runner's conda
      run: |
        "$CONDA/bin/conda" create --yes --prefix /tmp/mamba --override-channels --channel conda-forge micromamba=2.9
    # The tests build the agent on Debian 12, and start systemd as root. In a cgroup namespace of its own, the
    # container's top group would have processes, and so could not pass on the memory controller.
    - run: >-
        docker run --rm --init --privileged --cgroupns=host --volume "$PWD:/source" --volume /tmp/mamba:/tmp/mamba
        python:3.15-bookworm sh -c 'PATH="$PATH:/tmp/mamba/bin" /source/.ci/run test-packaging'

  # This job has the signing key, so it uses no action: the owner of an action can move its tag.
  release:
    if: github.ref_type == 'tag'
    needs: [test, packaging]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: write
    steps:
    - name: Check out the tested commit
      run: gh repo clone "$GITHUB_REPOSITORY" . && git checkout --detach "$GITHUB_SHA"
      env:
        GH_TOKEN: ${{ github.token }}
    - name: Compare the tag with the version
      run: grep -Fx "VERSION = \"${GITHUB_REF_NAME#v}\"" src/fivespot/_version.py
    - name: Require a tag of `make tag`
      run: git tag --list --format='%(subject)' "$GITHUB_REF_NAME" | grep -Fx "Passed all three tiers"
    - name: Install micromamba with the runner's conda
      run: |
        "$CONDA/bin/conda" create --yes --prefix /tmp/mamba --override-channels --channel conda-forge micromamba=2.9
        echo /tmp/mamba/bin >> "$GITHUB_PATH"
    - name: Install Python
      run: |
        micromamba create --yes --prefix /tmp/python --override-channels --channel conda-forge python=3.15
        echo /tmp/python/bin >> "$GITHUB_PATH"
    - run: make install tools
    - run: make release COSIGN_KEY=env://COSIGN_PRIVATE_KEY
      env:
        COSIGN_PRIVATE_KEY: ${{ secrets.COSIGN_PRIVATE_KEY }}
        COSIGN_PASSWORD: ${{ secrets.COSIGN_PASSWORD }}
    - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file CHANGELOG.md dist/*
      env:
        GH_TOKEN: ${{ github.token }}
