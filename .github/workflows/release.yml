# The environment "release" needs the variables RELEASE_URL and RELEASE_KEY (a fingerprint), and that key, without a
# passphrase, in the secret RELEASE_SECRET_KEY. The optional variable RELEASE_NEXT_KEY has a public key that will replace
# it. Somebody then copies the artifact "release" to the web server.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  public-key:
    runs-on: ubuntu-24.04
    environment: release
    outputs:
      url: ${{ vars.RELEASE_URL }}
    steps:
      - run: |
          gpg --batch --import <<<"$SECRET_KEY"
          { gpg --armor --export "$KEY"; echo "$NEXT_KEY"; } >key.asc
        env:
          SECRET_KEY: ${{ secrets.RELEASE_SECRET_KEY }}
          KEY: ${{ vars.RELEASE_KEY }}
          NEXT_KEY: ${{ vars.RELEASE_NEXT_KEY }}
      - uses: actions/upload-artifact@v6
        with:
          name: public-key
          path: key.asc
  # Runs Maven's plugins, so it has no access to the environment and its secret.
  build:
    runs-on: ubuntu-24.04
    needs: public-key
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: public-key
      - run: sudo build/release.sh "$URL" key.asc
        env:
          URL: ${{ needs.public-key.outputs.url }}
      - uses: actions/upload-artifact@v6
        with:
          name: unsigned
          path: target/release
  sign:
    runs-on: ubuntu-24.04
    needs: build
    environment: release
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: unsigned
          path: target/release
      - run: |
          sudo -H gpg --batch --import <<<"$SECRET_KEY"
          sudo -H build/sign.sh target/release "$KEY"
        env:
          SECRET_KEY: ${{ secrets.RELEASE_SECRET_KEY }}
          KEY: ${{ vars.RELEASE_KEY }}
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: target/release
