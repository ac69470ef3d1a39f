# Turns a tag into a release. A manual start builds and tries the same files, but publishes nothing.
# This workflow has passed actionlint, but it has not run on GitHub. packaging/README.md says what was tested of its scripts.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

concurrency: ${{ github.workflow }}-${{ github.ref }}

env:
  ENABLE_EPEL: dnf install -y epel-release dnf-plugins-core && /usr/bin/crb enable
  HOMEPAGE: ${{ github.server_url }}/${{ github.repository }}
  MAINTAINER: ${{ vars.MAINTAINER }}

jobs:
  tag:
    name: Check the tag
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      publishes: ${{ steps.addresses.outputs.publishes }}
      version: ${{ steps.addresses.outputs.version }}
      url: ${{ steps.addresses.outputs.url }}
      image: ${{ steps.addresses.outputs.image }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: addresses
        run: sh packaging/release/addresses.sh >>"$GITHUB_OUTPUT"
        env:
          REGISTRY: ghcr.io

  rpms:
    name: Build the rpms
    needs: tag
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container: rockylinux/rockylinux:9
    steps:
      # Without Git, the checkout has no commit, from which the packages are built.
      - run: sh -c "$ENABLE_EPEL" && dnf install -y git-core
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: sh packaging/install-dependencies.sh package
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - run: sh packaging/install-toolchain.sh gcc cmake
      - run: sh packaging/build.sh rpm
      - uses: actions/upload-artifact@v6
        with:
          name: rpms
          path: build-packages/*.rpm
          if-no-files-found: error

  build:
    name: Build the other files
    needs: [tag, rpms]
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    # The build of the image mounts file systems.
    container:
      image: debian:12
      options: --privileged --init
    env:
      RELEASE_URL: ${{ needs.tag.outputs.url }}
      RELEASE_IMAGE: ${{ needs.tag.outputs.image }}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - run: sh packaging/install-toolchain.sh gcc cmake python
      - run: sh packaging/release.sh amd64 arm64 deb image chart site
      - uses: actions/download-artifact@v7
        with:
          name: rpms
          path: build-release
      - run: sh packaging/release.sh checksums
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: build-release
          if-no-files-found: error

  smoke:
    name: Run a job on Ubuntu, Rocky Linux and Alpine
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: build-release
      - run: sh packaging/release/smoke.sh archive build-release
      - run: >
          docker run --rm --volume "$PWD:/source:ro" --workdir /source rockylinux/rockylinux:9
          sh -c "$ENABLE_EPEL && sh packaging/release/smoke.sh rpm build-release"
      - run: >
          docker run --rm --volume "$PWD:/source:ro" --workdir /source alpine:3
          sh packaging/release/smoke.sh layer build-release

  publish:
    name: Publish
    needs: [tag, smoke]
    if: needs.tag.outputs.publishes == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
      attestations: write
      id-token: write
    env:
      # In a private repository, GitHub refuses attestations without an enterprise plan.
      RELEASE_IS_PRIVATE: ${{ github.event.repository.private }}
      RELEASE_VERSION: ${{ needs.tag.outputs.version }}
      RELEASE_URL: ${{ needs.tag.outputs.url }}
      RELEASE_IMAGE: ${{ needs.tag.outputs.image }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: sh packaging/install-dependencies.sh publish
      # gh would attach the files to a moved tag, and would create a deleted tag again on the default branch.
      - name: Check that the tag still names the built commit
        run: test "$(gh api "repos/$GITHUB_REPOSITORY/commits/tags/$GITHUB_REF_NAME" --jq .sha)" = "$GITHUB_SHA"
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: build-release
      - uses: actions/attest-build-provenance@v3
        if: env.RELEASE_IS_PRIVATE != 'true'
        with:
          subject-path: build-release/*
      - id: image
        run: sh packaging/release/publish.sh image build-release >>"$GITHUB_OUTPUT"
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/attest-build-provenance@v3
        if: env.RELEASE_IS_PRIVATE != 'true'
        with:
          subject-name: ${{ needs.tag.outputs.image }}
          subject-digest: ${{ steps.image.outputs.digest }}
      # This comes last, so that no visible release lacks its image or provenance.
      - run: sh packaging/release/publish.sh files build-release
        env:
          GH_TOKEN: ${{ github.token }}
