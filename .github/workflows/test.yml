name: Test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          # The tests build earlier versions.
          fetch-depth: 0
          persist-credentials: false
      - run: sudo .ci/run
  userspace:
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    needs: portable
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/download-artifact@v7
        with:
          name: portable
      - run: build/portable.sh meshd-*-portable.zip
        shell: bash
      - run: build/portable.sh meshd-*-portable.zip autostart
        shell: bash
      # The Mac app is only in the App Store.
      - if: runner.os == 'Windows'
        run: choco install --yes --no-progress wireguard
      - if: runner.os == 'Windows'
        run: build/portable.sh meshd-*-portable.zip app
        shell: bash
  portable:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: build/maven.sh -Punchecked,run -DskipTests package
      - uses: actions/upload-artifact@v6
        with:
          name: portable
          path: daemon/target/dist/*-portable.zip
