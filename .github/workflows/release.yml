# The environment "release" needs the variables RELEASE_URL and RELEASE_KEY (a fingerprint), and that key, without a
# passphrase, in the secret RELEASE_SECRET_KEY. Somebody then copies the result to the web server.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  release:
    runs-on: ubuntu-24.04
    environment: release
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: sudo -H gpg --batch --import <<<"$SECRET_KEY"
        env:
          SECRET_KEY: ${{ secrets.RELEASE_SECRET_KEY }}
      - run: sudo -H build/release.sh "$URL" "$KEY"
        env:
          URL: ${{ vars.RELEASE_URL }}
          KEY: ${{ vars.RELEASE_KEY }}
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: target/release
