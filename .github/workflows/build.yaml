# The logic is in the Makefile. docs/releases.md names the secrets of the job `release`.
name: build
on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]
permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - run: make test

  release:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: write
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - name: Compare the tag with the version
      run: grep -Fx "VERSION = \"${GITHUB_REF_NAME#v}\"" src/fivespot/_version.py
    - uses: mamba-org/setup-micromamba@v2
    - run: make install tools
    - run: make release COSIGN_KEY=env://COSIGN_PRIVATE_KEY
      env:
        COSIGN_PRIVATE_KEY: ${{ secrets.COSIGN_PRIVATE_KEY }}
        COSIGN_PASSWORD: ${{ secrets.COSIGN_PASSWORD }}
    - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file CHANGELOG.md dist/*
      env:
        GH_TOKEN: ${{ github.token }}
