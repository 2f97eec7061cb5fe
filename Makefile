# The one door for users: each target installs what it needs itself, on a system with apt.
# How things are built is in CMakePresets.json.

JOBS ?= $(shell nproc)
SEED ?= 1
NODES ?= 3
PORT ?= 7001
DIR ?= data
PREFIX ?= /usr/local
DESTDIR ?=
PGO ?= yes
IMAGE ?= kindred:$(shell packaging/version.sh)
ENGINE ?= $(shell command -v docker > /dev/null && echo docker || echo podman)
# The last release, with which this one has to link.
RELEASE ?= eda40d59
# A commit on which `make lint` has passed with an empty cache.
LINTED ?= 3bd7afd8

# A new build folder knows nothing of the tests until somebody wants them; then they are added to
# what is built already. One that plain `cmake -B build` has made keeps its generator.
configure = cmake --preset release $(if $(wildcard build/Makefile),-G "Unix Makefiles")
configure_tests = $(configure) -DKINDRED_TESTS=ON
build = cmake --build --preset release -j $(JOBS)
# Most tests wait, so more run than there are cores; tests/kindred_test.cmake sets the real limits.
more_jobs = $$(($(JOBS) + 3))
# $(call ctest,JOBS,ARGUMENTS) runs tests, and lists the cases that they have skipped.
ctest = ctest -j $(1) $(2) --output-junit "$(JUNIT)" $(CTEST_FLAGS) && tests/skips.py list "$(JUNIT)"
JUNIT ?= $(CURDIR)/build/$@.xml
PARTS ?= test lint test-long soak test-models upgrade-test test-package test-image test-chart \
  test-debian13 test-arm64 test-endurance asan tsan

# Servers from conda-forge, with which the long tests compare. A folder is named PACKAGE-VERSION.
redis_8 = build-peers/redis-server-8.8/bin/redis-server
valkey_9 = build-peers/valkey-server-9.1/bin/valkey-server
kvrocks = build-peers/kvrocks-2.14/bin/kvrocks
peers = $(redis_8) $(valkey_9) $(kvrocks)

.DEFAULT_GOAL := help
.PHONY: run build test check soak lint install uninstall installable package bench format asan tsan sim \
  build-tests build-process-tests test-full parts test-long test-models test-package test-debian13 upgrade-test \
  clean help deps image manifest test-image test-chart test-arm64 test-endurance linted-commit version

help:  ## Show this list
	@grep -E '^[a-z0-9-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 15

deps:  ## Install with apt what building, testing, linting and packaging need
	@third_party/install-deps.sh

deps-%:
	@third_party/install-deps.sh $(subst -, ,$*)

build: deps-build  ## Build build/kindred
	@test -e build/kindred || echo "The first build takes 8 to 15 minutes on two 2 GHz cores."
	$(configure)
	$(build) --target kindred

run: build  ## Start a cluster of three nodes on ports 7001 to 7003 (NODES=, PORT=, DIR=)
	build/kindred local --nodes $(NODES) --port $(PORT) --dir $(DIR)

build-tests: deps-build-package-test
	$(configure_tests)
	$(build)

build-process-tests: deps-build-package-test
	$(configure_tests)
	$(build) --target process_test_programs

# The test `build` compiles the other programs while the process tests wait for their servers.
test: export CMAKE_BUILD_PARALLEL_LEVEL = $(JOBS)
test: build-process-tests  ## Build everything and run the tests, except the long ones
	$(call ctest,$(more_jobs),--preset release)

$(peers): folder = $(word 2,$(subst /, ,$@))
$(peers):
	@command -v micromamba > /dev/null || { echo "error: installing $(folder) needs micromamba" >&2; exit 1; }
	micromamba create --yes --quiet --prefix "$(CURDIR)/build-peers/$(folder)" --override-channels \
	  --channel conda-forge $(subst $(@F)-,$(@F)=,$(folder))

test-full: export KINDRED_REDIS_8 ?= $(CURDIR)/$(redis_8)
test-full: export KINDRED_VALKEY_9 ?= $(CURDIR)/$(valkey_9)
test-full: export KINDRED_KVROCKS ?= $(CURDIR)/$(kvrocks)
test-full: deps-test $(if $(filter test-long asan,$(PARTS)),$(peers))  ## Run all tests, part by part, for hours (PARTS="test-long asan" chooses)
	@failed=; for part in $(PARTS); do \
	  tests/skips.py check $$part $(MAKE) $$part || failed="$$failed $$part"; done; \
	  echo "Parts that failed:$${failed:- none}"; test -z "$$failed"

# For the scheduled workflow, which runs each as a job.
parts:
	@echo $(PARTS)

# For CI, which runs clang-tidy on what has changed since.
linted-commit:
	@echo $(LINTED)

test-long: build-tests  ## Run the long tests with real processes
	$(call ctest,$(more_jobs),--preset all -L long)

test-models: deps-build-test  ## Run the executable models of the protocols
	$(configure_tests)
	$(call ctest,$(more_jobs),--preset all -L models)

test-package: build-tests  ## Make the package, install it in a root of its own, and run its service
	$(MAKE) package
	$(call ctest,$(more_jobs),--preset all -R '^process_(package|service)_test')

test-image: deps-chroot-image  ## Build the image, and run it alone and from the Compose file
	JOBS=$(JOBS) tests/containers/check.sh build image

test-chart: deps-chroot-image  ## Install and upgrade the Helm chart, with its pods in real containers
	JOBS=$(JOBS) tests/containers/check.sh build chart rollout

test-debian13: deps-chroot  ## Build, run, package and test in a Debian 13 root (STEPS="run package" chooses)
	JOBS=$(JOBS) tests/debian/check.sh $(STEPS)

test-arm64: deps-build-arm64  ## Cross-build the unit tests of src/storage for arm64, and run them under qemu-user
	JOBS=$(JOBS) tests/arm64/check.sh

check: deps-build-test  ## Build what changed and run the quick tests, in under three minutes
	$(configure_tests)
	$(build) --target checked
	$(call ctest,$(JOBS),--preset release -L check)

soak: build-tests  ## Run many more simulator seeds, all sabotages, and the fuzzers for longer
	$(call ctest,$(JOBS),--preset all -L soak)

lint: deps-build-lint-test  ## Look for faults in the sources without running them
	JOBS=$(JOBS) tests/lint.sh

install: installable  ## Install below PREFIX=/usr/local (DESTDIR= goes before it)
	@packaging/install.sh install build "$(PREFIX)" "$(DESTDIR)"

uninstall:  ## Remove what `make install` has written; settings and data stay
	@packaging/install.sh uninstall build "$(PREFIX)" "$(DESTDIR)"

installable: deps-build
	$(configure)
	$(build) --target installable

package: deps-build-package  ## Write build/kindred.deb, a package for this Debian, with profile-guided optimisation (PGO=no)
	PGO=$(PGO) packaging/package.sh $(JOBS)

image: $(if $(filter podman,$(ENGINE)),deps-image)  ## Build the container image (IMAGE=, ENGINE=, BASE=, PGO=, IMAGE_FLAGS=)
	$(ENGINE) build -f packaging/Containerfile -t $(IMAGE) --build-arg JOBS=$(JOBS) \
	  --build-arg PGO=$(PGO) $(if $(BASE),--build-arg BASE=$(BASE)) $(IMAGE_FLAGS) .

version:  ## Copy the version from CMakeLists.txt to the chart and the other files that need it
	packaging/version.sh write

manifest:  ## Write conf/kubernetes/kindred.yaml anew from the Helm chart; needs helm
	packaging/manifest.sh conf/kubernetes/kindred.yaml

bench: deps-build-test-bench  ## Compare speed with Redis, or PEER=path/to/server, and with KVROCKS=path (BENCH="--write docs/benchmarks/performance.md" keeps the table)
	$(configure_tests)
	$(build) --target kindred kindred_load plain_store vector_load
	PEER="$(PEER)" KVROCKS="$(KVROCKS)" tests/bench/compare.py $(BENCH)
	$(if $(BENCH),,PEER="$(PEER)" tests/bench/transfers.py)
	$(if $(BENCH),,PEER="$(PEER)" tests/bench/export_lag.py)
	$(if $(BENCH),,PEER="$(PEER)" tests/bench/miss_ratio.py)
	$(if $(BENCH),,PEER="$(PEER)" tests/bench/production_caches.py)
	$(if $(BENCH),,KVROCKS="$(KVROCKS)" tests/bench/search.py)

asan tsan: deps-build-package-test
	cmake --preset $@
	cmake --build --preset $@ -j $(JOBS)
	$(call ctest,$(JOBS),--preset $@)

asan:  ## Run the tests under AddressSanitizer and UndefinedBehaviorSanitizer
tsan:  ## Run tests of every kind of thread under ThreadSanitizer

sim: deps-build-test  ## Replay one simulated run (SEED=42), or run a swarm (SEEDS=20000)
	$(configure_tests)
	$(build) --target kindred_sim
	build/tests/sim/kindred_sim --swarm $(if $(SEEDS),--seeds $(SEEDS) --jobs $(JOBS),--seed $(SEED))

upgrade-test: build deps-test  ## Build the last release, and roll a loaded cluster from it to this build
	tests/upgrade/build_release.sh $(RELEASE) $(JOBS)
	KINDRED_BINARY=$(CURDIR)/build/kindred tests/upgrade/roll.py build-$(RELEASE)/build/kindred

test-endurance: build deps-test  ## Load, back up and restart three nodes for an hour (ENDURANCE="--minutes 10 --megabytes 300")
	KINDRED_BINARY=$(CURDIR)/build/kindred tests/endurance/endure.py $(ENDURANCE)

format: deps-lint  ## Format all C++ sources
	find src tests redis-compat-tests/hiredis -name '*.h' -o -name '*.cc' | xargs clang-format -i

clean:  ## Remove all build directories; data/ stays
	rm -rf build build-*
