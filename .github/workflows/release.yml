# For a tag such as v1.2.3: the Debian package, the image and the Helm chart, as artifacts of the run.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Build the package
        run: docker build -f packaging/Containerfile --target package --output build .
      - name: Check that the tag is its version
        run: test "v$(dpkg-deb --field build/kindred.deb Version)" = "$GITHUB_REF_NAME"
      - name: Build the image from the package
        run: |
          image=kindred:${GITHUB_REF_NAME#v}
          make image IMAGE="$image" IMAGE_FLAGS="--build-context package=build"
          docker run --rm "$image" --version
          docker save --output build/kindred-image.tar "$image"
      - run: helm package conf/helm/kindred --destination build
        if: matrix.architecture == 'amd64'
      - uses: actions/upload-artifact@v4
        with:
          name: kindred-${{ github.ref_name }}-${{ matrix.architecture }}
          path: build/
          if-no-files-found: error
