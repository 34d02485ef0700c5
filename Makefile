# SPDX-License-Identifier: Apache-2.0
#
# The whole build. `make` leaves one static executable, dist/dcos-node; `make help` lists the rest.
# Everything made stands under build/ (B), the libraries under build/deps (D); nothing else is touched.

VERSION = 0.7.0

# Debian packages: to build, to test, to analyse (make lint, san, fuzz-*). GCC 16 and Node.js 26 are the machine's own.
PACKAGES_build += binutils libc6-dev clang bpftool libbpf-dev linux-libc-dev protobuf-compiler python3-protobuf \
	python3 perl patch bzip2 xz-utils
PACKAGES_quick += busybox-static curl jq iproute2 bind9-dnsutils procps util-linux openssl nftables ca-certificates netbase e2fsprogs
PACKAGES_test += $(PACKAGES_quick) chromium zsh fish \
	default-jre-headless libzookeeper-java libslf4j-java zookeeper-bin python3-kazoo \
	docker-registry skopeo iptables tcpdump containernetworking-plugins python3-pyftpdlib docker.io runc crun \
	nghttp2-client python3-grpcio \
	$(if $(shell command -v sudo),,sudo)
# Clients of others from npm, for tests/e2e/mesos/frameworks.sh and zookeeper.sh.
mesos-framework_NPM = 0.5.3
node-zookeeper-client_NPM = 1.1.3
PACKAGES_vm += qemu-system-x86 debootstrap wireguard-tools
LLVM = 22
PACKAGES_check += clang-tidy-$(LLVM) clang-format shellcheck shfmt mypy
PACKAGES_san += clang-$(LLVM) libclang-rt-$(LLVM)-dev lld-$(LLVM)

# ---- Where things are ----
B = build
D = $(B)/deps
O = $(B)/musl/obj
src = $(D)/src/$(1)

MAKEFLAGS += --no-builtin-rules --jobs=$(shell nproc)
.SUFFIXES:
.DELETE_ON_ERROR:
Q = $(if $(V),,@)
say = $(if $(V),:,echo "$(1) $(2)$(progress)")
PREFIX = /usr/local
PATH := $(PATH):/usr/sbin:/sbin
export PATH
LATE = dist/make/lint.mk dist/make/test.mk   # they use the lists of sources below
include $(filter-out $(LATE),$(sort $(wildcard dist/make/*.mk))) # rules of one area each; they may add to EMBEDDED and PACKAGES_*

# ---- Flags, by flavour: musl is what ships, san and fuzz find bugs ----
WARN = -Wall -Wextra -Wshadow -Wvla
WARN_STRICT = -Wconversion                   # in net/ and store/
MBEDTLS_CONFIG = -DMBEDTLS_USER_CONFIG_FILE="net/tls/mbedtls_config.h"
DEFS = -D_GNU_SOURCE -DPB_FIELD_32BIT -DPB_ENABLE_MALLOC -DPB_SYSTEM_HEADER='"net/protobuf/pb_alloc.h"' '$(MBEDTLS_CONFIG)'
NO_TABLES = -fno-asynchronous-unwind-tables  # 0.4 MB that only C++ reads; debuggers find the same in the file that is not stripped
NO_PADDING = -falign-jumps=1 -malign-data=abi # 57 kB of no-ops before the targets of jumps, and gaps between tables
HARDEN = -fPIE -fstack-protector-strong -fstack-clash-protection
DEBUG = -g1                                  # line numbers; -g adds variables, and a fifth to the time
FLAGS = -std=gnu23 -O2 $(DEBUG) -pipe -ffunction-sections -fdata-sections $(NO_TABLES) -fno-omit-frame-pointer $(HARDEN) $(DEFS)
# $(call musl,DEPS,TOP): compile and link against the musl that we build, not the machine's libc
musl = -nostdinc -isystem $(2)/dist/fortify -isystem $(1)/musl/libc/include -idirafter $(1)/musl/system/compiler \
	-idirafter $(1)/musl/system -B $(1)/musl/libc/lib -static-pie
GCC ?= gcc
CC_musl = $(GCC)
CC_san  = clang-$(LLVM)
CC_fuzz = $(CC_san)
# The check of function pointers tells an enum from its integer type, although C makes them compatible.
SANITIZE = -fsanitize=address,undefined -fno-sanitize=function -fno-sanitize-recover=undefined
FLAGS_musl = $(FLAGS) $(call musl,$(D),.) $(NO_PADDING)
# This code mostly waits for people, the network or other programs. With -O1 it compiles in three quarters of the time.
COLD = -O1
COLD_SRC = tests/unit/% $(patsubst %,roles/%/%,builder cli compose doctor install terminal $(addprefix master/,alerts backup builds cosmos \
	domains exhibitor git metronome projects reboot secrets status storage tenants upgrade visitors))
PRECOMPILED = $(B)/musl/precompiled.h
FILE_FLAGS_musl = $(if $(filter $(COLD_SRC),$<),$(COLD)) $(if $(filter roles/% tests/%,$<),-include $(PRECOMPILED))
# Optimising doubles the time to compile with sanitizers. It pays only where the hot loops are: net/, store/, ZooKeeper and the libraries.
FLAGS_san  = $(FLAGS) $(if $(filter-out roles/master/zookeeper/%,$(filter roles/% tests/%,$<)),-O0,-O1) $(SANITIZE)
FLAGS_fuzz = $(FLAGS) -O1 $(SANITIZE) -fsanitize=fuzzer-no-link
LDFLAGS = -Wl,--gc-sections
LDFLAGS_musl = $(call musl,$(D),.) -Wl,-z,relro,-z,now,-z,noexecstack,-z,pack-relative-relocs,--build-id=none $(LDFLAGS)
LDFLAGS_san  = $(SANITIZE) $(LDFLAGS) -static-libgcc   # builds run the executable in an image that has only libc
LDFLAGS_fuzz = $(SANITIZE) -fsanitize=fuzzer $(LDFLAGS) -fuse-ld=lld # each parser is a program, and GNU ld takes seconds for each
DEPS_musl = musl
DEPS_san  = san
DEPS_fuzz = san

# ---- Our sources, by wildcard ----
SRC   = main.c $(sort $(shell find net store roles -name '*.c'))
CSRC  = $(filter-out %.bpf.c,$(SRC))
PROTO = $(sort $(wildcard proto/*.proto))
BPF   = $(wildcard roles/*/*.bpf.c)
TESTS = $(filter-out %_main.c,$(wildcard tests/lib/*.c)) $(filter-out %_main.c,$(sort $(shell find tests/unit -name '*.c')) $(wildcard tests/conformance/*.c tests/sim/*.c))
FUZZ  = $(patsubst tests/fuzz/%.c,%,$(wildcard tests/fuzz/*.c))
BENCH = $(patsubst tests/bench/%.c,%,$(wildcard tests/bench/*.c))
E2E_PROGRAMS = $(patsubst tests/programs/%.c,%,$(wildcard tests/programs/*.c))
GEN_H = $(PROTO:%.proto=$(B)/gen/%.pb.h) $(PROTO:%.proto=$(B)/gen/%.pb.c) $(BPF:%.bpf.c=$(B)/gen/%.skel.h) $(B)/gen/version.h
GEN_C += $(PROTO:%.proto=gen/%.pb.c) gen/embedded.c nanopb/pb_common.c nanopb/pb_encode.c nanopb/pb_decode.c
ours   = $(patsubst %.c,$(B)/$(1)/obj/%.o,$(CSRC) $(GEN_C))
theirs = $(patsubst %,$(D)/$(DEPS_$(1))/lib/lib%.a,$(LIBS) $(LIBS_$(DEPS_$(1))))

##@ Build
all: dist/dcos-node                          ## build dist/dcos-node (the default)
dist/dcos-node: $(B)/musl/dcos-node
	@$(call say,STRIP,$@)
	$(Q)strip -o $@ $<
	$(Q)$(libraries) warn

generated: $(GEN_H)                          # naming them here keeps make from taking them for throw-away files

# ---- Packages. A stamp holds the list it was made for, so that a longer list runs the rule again. ----
stale = $(if $(filter-out $(file <$(1)),$(2)),FORCE)
FORCE:
define packages
$(D)/.packages-$(1): $(call stale,$(D)/.packages-$(1),$(PACKAGES_$(1)))
	$$(Q)mkdir -p $$(@D) && dist/scripts/install-packages $$(PACKAGES_$(1)) $(if $(filter build,$(1)),&& dist/scripts/check-tools '$$(GCC)') && echo '$$(PACKAGES_$(1))' > $$@
endef
$(foreach set,build run quick test servers vm check san release,$(eval $(call packages,$(set))))

# ---- Generated sources ----
NANOPB = $(call src,nanopb)
NANOPB_FLAGS_musl = -O3 -flto       # its three files call each other for every field
$(B)/gen/proto/%.pb.h $(B)/gen/proto/%.pb.c: proto/%.proto $(NANOPB)/.unpacked
	@$(call say,PROTO,$<)
	$(Q)mkdir -p $(@D)
	$(Q)/usr/bin/python3 $(NANOPB)/generator/nanopb_generator.py -q -Iproto -D $(B)/gen/proto $*.proto
	$(Q)sed -n 's,^import "\(.*\)";,$(B)/gen/proto/$*.pb.h $(B)/gen/proto/$*.pb.c: proto/\1\nproto/\1:,p' $< > $(B)/gen/proto/$*.pb.d
	$(Q)for o in $(wildcard proto/$*.options); do echo '$(B)/gen/proto/$*.pb.h $(B)/gen/proto/$*.pb.c:' $$o; done >> $(B)/gen/proto/$*.pb.d

$(B)/gen/%.skel.h: %.bpf.c | $(D)/.packages-build
	@$(call say,BPF,$<)
	$(Q)mkdir -p $(@D)
	$(Q)clang -target bpf -O2 -g -gno-column-info -fdebug-compilation-dir=. -Wall -I. -I/usr/include/x86_64-linux-gnu -MMD -MP -MT $@ -MF $(@:.h=.d) -c $< -o $(@:.skel.h=.bpf.o)
	$(Q){ echo '#include <errno.h>'; dist/scripts/bpftool gen skeleton -L $(@:.skel.h=.bpf.o); } > $@   # which bpf/skel_internal.h forgets

# Not `git describe`: its result depends on the clone's tags and size, and on the user's settings.
# The source archive has no .git, so its sources/commit names the commit and its time.
COMMIT := $(shell [ -e .git ] && git log -1 --no-show-signature --format='%H %ct' 2>/dev/null || cat sources/commit 2>/dev/null)
DESCRIBE := $(shell printf %.8s '$(COMMIT)')
COMMITTED := $(or $(SOURCE_DATE_EPOCH),$(word 2,$(COMMIT)),$(shell stat -c %Y Makefile))
VERSION_LINE = \#define DCOS_NODE_VERSION "$(VERSION)$(if $(DESCRIBE), ($(DESCRIBE)))"
COMMITTED_LINE = \#define DCOS_NODE_COMMITTED $(COMMITTED)        /* seconds since 1970: two builds of one commit are the same */
$(B)/gen/version.h: $(if $(findstring $(VERSION_LINE),$(file <$(B)/gen/version.h)),,FORCE)
	$(Q)mkdir -p $(@D) && printf '%s\n' '$(VERSION_LINE)' '$(COMMITTED_LINE)' > $@

EMBEDDED += catalogue_json=$(B)/gen/catalogue.json.gz exhibitor_html=roles/master/exhibitor/exhibitor.html
CATALOGUE = roles/master/cosmos/catalogue
$(B)/gen/catalogue.json.gz: dist/scripts/catalogue $(wildcard $(CATALOGUE)/*/*/*) | $(D)/.packages-build
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && dist/scripts/catalogue $(CATALOGUE) > $@
$(B)/gen/embedded.c: dist/scripts/embed $(foreach f,$(EMBEDDED),$(lastword $(subst =, ,$(f))))
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && dist/scripts/embed $(@D) $(EMBEDDED) > $@

# ---- Our code. Objects are written aside and moved, so that builds side by side never see half of one. ----
# $(call flavour,NAME): one rule per kind of source, objects under build/NAME/obj.
# -MMD lists no system headers, so .flags stands for those of the libraries too.
define flavour
$(B)/$(1)/.flags: $(UNPACKED) $(FORTIFY) $$(if $$(filter-out $$(file <$(B)/$(1)/.flags),$$(CC_$(1)) $$(FLAGS_$(1)) $$(WARN)),FORCE)
	$$(Q)mkdir -p $$(@D) && echo "$$(subst ",\",$$(CC_$(1)) $$(FLAGS_$(1)) $$(WARN))" > $$@
$(B)/$(1)/obj/%.o: %.c $(B)/$(1)/.flags | $$(GEN_H) $$(call theirs,$(1)) $(D)/$(DEPS_$(1))/lib/libcmocka.a
	@$$(call say,CC,$$<)
	$$(compile) $$< $$(FILE_FLAGS_$(1)) $$(WARN) $$(if $$(filter net/% store/%,$$<),$$(WARN_STRICT)) $$(aside)
$(B)/$(1)/obj/gen/%.o: $(B)/gen/%.c $(B)/$(1)/.flags | $$(GEN_H) $(LIBC_musl)
	@$$(call say,CC,$$<)
	$$(compile) $$< -w $$(aside)
$(B)/$(1)/obj/nanopb/%.o: $(NANOPB)/.unpacked $(B)/$(1)/.flags | $(LIBC_musl)
	@$$(call say,CC,nanopb/$$*.c)
	$$(compile) $(NANOPB)/$$*.c -w $$(NANOPB_FLAGS_$(1)) $$(aside)
$(B)/$(1)/obj/%.o: flavour = $(1)
INCLUDES_$(1) = -I. -I$(B) -I$(B)/gen -I$(NANOPB) -isystem $(D)/$(DEPS_$(1))/include
endef
compile = $(Q)mkdir -p $(@D) && $(CC_$(flavour)) $(FLAGS_$(flavour)) $(INCLUDES_$(flavour)) -MMD -MP -MT $@ -MF $(@:.o=.d) -c
aside = -o $@.$$$$ 2>$(@:.o=.warnings); status=$$?; cat $(@:.o=.warnings) >&2; [ $$status = 0 ] && mv $@.$$$$ $@
$(foreach f,musl san fuzz,$(eval $(call flavour,$(f))))
$(patsubst %.c,$(O)/%.o,$(filter roles/%,$(CSRC)) $(shell find tests -name '*.c')): $(PRECOMPILED).gch
$(PRECOMPILED).gch: dist/precompiled.h $(B)/musl/.flags | $(GEN_H) $(D)/musl/lib/libyyjson.a
	$(Q)cp $< $(PRECOMPILED) && $(CC_musl) $(FLAGS_musl) $(INCLUDES_musl) -MMD -MP -MT $@ -MF $(@:.gch=.d) $< -o $@.$$$$ && mv $@.$$$$ $@

# A first build counts the libraries and objects that are still missing.
MISSING := $(filter-out $(wildcard $(call theirs,musl) $(call ours,musl)),$(call theirs,musl) $(call ours,musl))
progress = $(if $(filter $@,$(MISSING)),$(eval BEGUN += .) ($(words $(BEGUN)) of $(words $(MISSING))))

link = $(Q)mkdir -p $(@D) && $(CC_$(1)) $(LDFLAGS_$(1)) $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group \
	-lpthread -lm -o $@.$$$$ && mv $@.$$$$ $@
# $(call program,FLAVOUR,PATH UNDER build/FLAVOUR,OBJECTS): linked with the libraries; our objects are given in OBJECTS
define program
$(B)/$(1)/$(2): $(3) $(call theirs,$(1)) $(4)
	@$$(call say,LD,$$@)
	$$(call link,$(1))
endef
objects = $(patsubst %.c,$(B)/$(1)/obj/%.o,$(2))
parts = $(filter-out %/obj/main.o,$(call ours,$(1)))        # all but main: what tests link with
$(foreach f,musl san,$(eval $(call program,$(f),dcos-node,$(call ours,$(f)))))
$(foreach f,musl san,$(eval $(call program,$(f),unit,$(call parts,$(f)) $(call objects,$(f),$(TESTS)),$(TEST_LIBS:%=$(D)/$(f)/lib/lib%.a))))
SIMULATION = $(wildcard tests/sim/mesos*.c tests/sim/team*.c) tests/sim/disk.c tests/sim/sim.c tests/sim/load.c tests/sim/zookeeper.c tests/sim/chaos.c tests/sim/planned.c tests/sim/projects.c tests/sim/failover.c tests/sim/seeds_main.c tests/lib/linear.c
$(foreach f,musl san,$(eval $(call program,$(f),sim,$(call parts,$(f)) $(call objects,$(f),$(SIMULATION)))))
E2E_DEPS = $(E2E_PROGRAMS:%=$(B)/musl/e2e/%) $(B)/musl/linear $(B)/musl/bench/quorum_load $(B)/musl/bench/agents $(B)/musl/bench/routes $(B)/musl/steps $(B)/musl/clock
E2E_NPM = $(addprefix $(B)/npm/node_modules/,mesos-framework node-zookeeper-client playwright-core axe-core)
$(B)/npm/node_modules/%: | $(D)/.packages-test           # also asked for by its test: needs the registry, once
	@$(call say,FETCH,$*)
	$(Q)mkdir -p $(B)/npm && flock $(B)/npm npm install --loglevel error --no-fund --no-audit --ignore-scripts --prefix $(B)/npm $*@$($*_NPM)
$(foreach n,$(E2E_PROGRAMS),$(eval $(call program,musl,e2e/$(n),$(call parts,musl) $(call objects,musl,tests/programs/$(n).c))))
$(eval $(call program,musl,linear,$(call parts,musl) $(call objects,musl,tests/lib/linear.c tests/lib/linear_main.c)))
$(eval $(call program,musl,steps,$(call ours,musl) $(call objects,musl,tests/lib/steps_main.c)))
$(B)/musl/steps: LDFLAGS_musl += $(shell sed -n "s/^STEP(\(.*\));$$/-Wl,--wrap=\1/p" tests/lib/steps_main.c)
$(foreach f,musl san,$(eval $(call program,$(f),clock,$(call ours,$(f)) $(call objects,$(f),tests/lib/clock_main.c))))
$(B)/musl/clock $(B)/san/clock: LDFLAGS += -Wl,--wrap=time,--wrap=time_unix_us,--wrap=loop_timer_start,--wrap=loop_timer_start_lazy
$(foreach n,$(FUZZ),$(eval $(call program,fuzz,$(n),$(call parts,fuzz) $(call objects,fuzz,tests/fuzz/$(n).c))))
$(foreach n,$(BENCH),$(eval $(call program,musl,bench/$(n),$(call parts,musl) $(call objects,musl,tests/bench/$(n).c))))

run: all $(D)/.packages-run                  ## build, then start a local cluster and run the workshop on it
	$(Q)tests/demo.sh

include $(LATE)

##@ Other
SHARE = $(DESTDIR)$(PREFIX)/share
install: all                                 ## put the executable, a symlink per role, dcos(1) and completions below $(DESTDIR)$(PREFIX)
	install -D -m 755 dist/dcos-node $(DESTDIR)$(PREFIX)/bin/dcos-node
	$(DESTDIR)$(PREFIX)/bin/dcos-node install-links $(DESTDIR)$(PREFIX)/bin
	mkdir -p $(SHARE)/man/man1 $(SHARE)/bash-completion/completions $(SHARE)/zsh/site-functions $(SHARE)/fish/vendor_completions.d
	dist/dcos-node cli __man > $(SHARE)/man/man1/dcos.1
	mkdir -p $(SHARE)/doc/dcos-node && cp -r dist/examples $(SHARE)/doc/dcos-node/
	dist/dcos-node cli completion bash > $(SHARE)/bash-completion/completions/dcos
	dist/dcos-node cli completion zsh > $(SHARE)/zsh/site-functions/_dcos
	dist/dcos-node cli completion fish > $(SHARE)/fish/vendor_completions.d/dcos.fish
clean:                                       ## remove what was built, but keep the libraries (build/deps)
	$(Q)rm -rf $(filter-out $(D),$(wildcard $(B)/*)) dist/dcos-node
help:                                        ## this list
	$(Q)awk -F':.*## ' 'FNR == 1 { part = "Other" } /^##@/ { part = substr($$0, 5) } \
		/^[A-Za-z0-9%-]+:.*## / { sub(/%/, "NAME", $$1); rows[part] = rows[part] sprintf("  make %-17s %s\n", $$1, $$2) } \
		END { split("Build Test Check Other", parts, " "); for (i = 1; i in parts; i++) printf "%s\n%s", parts[i], rows[parts[i]] }' \
		Makefile $(LATE) $(filter-out $(LATE),$(wildcard dist/make/*.mk))

.PHONY: all generated run install clean help FORCE
.DEFAULT_GOAL = all
-include $(shell find $(addprefix $(B)/,gen musl san fuzz) -type f -name '*.d' 2>/dev/null)
