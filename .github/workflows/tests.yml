# What only GitHub's runners can test: upstream's downloads, cgroup v2, KVM and macOS.
name: tests

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    name: ${{ matrix.command }}
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        command:
          - ./nox
          # With this option, the suite fails if the lab would have to build Cilium.
          - ./nox -s e2e -- platform --cni built-cilium
    # The tests need Debian: Ubuntu 24.04 has no package vagrant. Root in a privileged container may
    # also open /dev/kvm, and AppArmor's limit on user namespaces does not apply to it.
    container: &debian
      image: buildpack-deps:bookworm-scm
      # The lab creates its control group at the root, and its daemons need a process 1 that reaps.
      options: --privileged --cgroupns=host --init
      volumes:
        - /lib/modules:/lib/modules:ro
        # The lab needs 20 GB outside of an overlay, and GitHub promises 14. A runner has either a
        # second disk at /mnt or one large disk: https://github.com/actions/runner-images/issues/13587
        - /mnt:/mnt
        - /tmp
    env: &lab
      HOMELAB_STATE_DIR: /mnt/lab
      XDG_CACHE_HOME: /mnt/cache
      UV_PYTHON_INSTALL_DIR: /mnt/python # drift's timer refuses a Python that only root can read
      GITHUB_TOKEN: ${{ github.token }} # for the rate limit of the look-up of checksums
      # The clone belongs to the runner's user.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - &checkout
        uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # some tests run the code of a release
          persist-credentials: false
      - run: ${{ matrix.command }}

  macos:
    if: github.event_name != 'schedule'
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - *checkout
      - run: ./nox -s portable

  vms:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container: *debian
    env: *lab
    steps:
      - *checkout
      - run: ./nox -s e2e -- vm-faults

  lock:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - *checkout
      - run: ./nox -s lock -- inventories/homelab.py --check
        env:
          GITHUB_TOKEN: ${{ github.token }}
