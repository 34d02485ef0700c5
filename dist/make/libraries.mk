# SPDX-License-Identifier: Apache-2.0
#
# The libraries of dist/libraries.lock: fetched, patched and compiled below build/deps. SOURCES=DIR names a directory that has
# their files, DEBIAN_MIRROR=URL a mirror for machines without apt, and DEBIAN_SNAPSHOT=URL Debian's snapshot archive.
LOCK = dist/libraries.lock
libraries = dist/scripts/libraries $(LOCK) $(D)
LOCKED := $(shell awk -F'[][]' '/^\[/ { name = $$2 } /^source/ { print name }' $(LOCK))
ALL_UNPACKED = $(LOCKED:%=$(D)/src/%/.unpacked)
# Every object depends on these. The others have one user each, which is named below.
UNPACKED = $(filter-out %/libdeflate/.unpacked %/libisal/.unpacked,$(ALL_UNPACKED))
FORTIFY = $(wildcard dist/fortify/*.h)

# A library's own lines of the lock, so that a change rebuilds only that library. Only `outdated` reads `releases`.
$(LOCKED:%=$(D)/lock/%): $(D)/lock/%: $(LOCK)
	$(Q)mkdir -p $(@D) && sed -n '/^releases/d; /^\[$*]/,/^$$/p' $< > $@.$$$$ && { cmp -s $@.$$$$ $@ && rm $@.$$$$ || mv $@.$$$$ $@; }
$(ALL_UNPACKED): $(D)/src/%/.unpacked: $(D)/lock/% | $(D)/.packages-build
	@$(call say,FETCH,$*)
	$(Q)$(libraries) unpack $*
$(foreach l,$(LOCKED),$(eval $(call src,$(l))/.unpacked: $(wildcard dist/patches/$(l)/*.patch)))
# Says which security fixes are missing. Everything that is compiled waits for the C library, and so for this.
$(D)/.warned: $(ALL_UNPACKED)
	$(Q)$(libraries) warn && touch $@

EMBEDDED += licenses=$(B)/gen/licenses.gz sbom_json=$(B)/gen/sbom.json
$(B)/gen/licenses.gz: $(LOCK) $(ALL_UNPACKED)
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && $(libraries) licenses > $(@:.gz=) && gzip -9nf $(@:.gz=)
$(B)/gen/sbom.json: $(LOCK) $(ALL_UNPACKED) Makefile
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && $(libraries) sbom $(VERSION) > $@

# ---- Each library: FROM which source package (where its name differs), which files (SRC, without the patterns of SKIP), with which
# flags, and which HEADERS others see; all relative to its sources. Files that no program links are left out, to shorten the build. ----
ev_FROM      = libev
ev_SRC       = ev.c
ev_CFLAGS    = -DEV_STANDALONE=1 -DEV_USE_EPOLL=1 -DEV_USE_POLL=0 -DEV_USE_SELECT=0 -DEV_USE_IOURING=0 -DEV_USE_INOTIFY=0 \
	-DEV_USE_EVENTFD=1 -DEV_USE_SIGNALFD=1 -DEV_USE_TIMERFD=0 -DEV_USE_MONOTONIC=1 -DEV_USE_CLOCK_SYSCALL=0 \
	-DEV_USE_NANOSLEEP=1 -DEV_USE_FLOOR=0
ev_HEADERS   = ev.h
lmdb_SRC     = libraries/liblmdb/mdb.c libraries/liblmdb/midl.c
lmdb_HEADERS = libraries/liblmdb/lmdb.h
mbedtls_SRC  = library/*.c
mbedtls_SKIP = $(patsubst %,library/%.c,aesce bignum_mod% ecp_curves_new lmots lms memory_buffer_alloc mps_% net_sockets nist_kw padlock \
	pkcs7 psa_crypto_se psa_crypto_storage psa_its_file ssl_cache ssl_cookie timing version_features)
mbedtls_CFLAGS  = -Iinclude -Ilibrary -I$(CURDIR) $(MBEDTLS_CONFIG)
mbedtls_HEADERS = include/mbedtls include/psa
x25519_FROM  = mbedtls
x25519_SRC   = 3rdparty/everest/library/Hacl_Curve25519_joined.c
x25519_CFLAGS  = -Iinclude -Ilibrary -I3rdparty/everest/include/everest -I3rdparty/everest/include/everest/kremlib -DMBEDTLS_ECDH_VARIANT_EVEREST_ENABLED -O3
yyjson_SRC   = src/yyjson.c
yyjson_CFLAGS = -DYYJSON_DISABLE_UTILS -DYYJSON_DISABLE_NON_STANDARD # no comments, trailing commas, Infinity
yyjson_HEADERS = src/yyjson.h
z_FROM       = zlib
z_SRC        = *.c
z_SKIP       = infback.c
z_CFLAGS     = -DHAVE_UNISTD_H -D_LARGEFILE64_SOURCE=1
z_HEADERS    = zlib.h zconf.h
deflate_FROM = libdeflate
deflate_SRC  = $(patsubst %,lib/%.c,adler32 crc32 deflate_compress gzip_compress utils x86/cpu_features)
deflate_HEADERS = libdeflate.h
# Only its inflate: the linker drops the rest. It uses libdeflate's checksums, which saves 15 files of assembly.
isal_FROM    = libisal
isal_SRC     = $(addprefix igzip/,igzip.c igzip_inflate.c hufftables_c.c rfc1951_lookup.asm igzip_inflate_multibinary.asm \
	igzip_decode_block_stateless_0[14].asm)
isal_CFLAGS  = -Iinclude -Iigzip -ffunction-sections -fvisibility=hidden \
	-Dcrc32_gzip_refl=libdeflate_crc32 -Disal_adler32=libdeflate_adler32
isal_HEADERS = include/igzip_lib.h
PACKAGES_build += nasm
llhttp_FROM  = nghttp2
llhttp_SRC   = third-party/llhttp/src/*.c
llhttp_CFLAGS  = -Ithird-party/llhttp/include
llhttp_HEADERS = third-party/llhttp/include/llhttp.h
nghttp2_SRC     = lib/*.c
nghttp2_CFLAGS  = -Ilib/includes -DNGHTTP2_STATICLIB -DHAVE_ARPA_INET_H -DHAVE_NETINET_IN_H -DHAVE_CLOCK_GETTIME -DHAVE_DECL_CLOCK_MONOTONIC=1
nghttp2_HEADERS = lib/includes/nghttp2
raft_SRC     = $(patsubst %,src/%.c,byte client compress configuration convert election entry err heap membership message \
	progress random raft recv recv_append_entries recv_append_entries_result recv_request_vote recv_request_vote_result \
	recv_install_snapshot recv_timeout_now restore replication state syscall timeout tracing trail)
raft_CFLAGS  = -Iinclude
raft_HEADERS = include/raft.h
zstd_FROM    = libzstd
zstd_SRC     = lib/common/*.c lib/decompress/*.c
zstd_CFLAGS  = -DZSTD_DISABLE_ASM -DHUF_FORCE_DECOMPRESS_X1 -DZSTD_FORCE_DECOMPRESS_SEQUENCES_SHORT     # one decoder of each kind
zstd_HEADERS = lib/zstd.h lib/zstd_errors.h
zstd_packer_FROM = libzstd
zstd_packer_SRC  = lib/compress/*.c
zstd_packer_CFLAGS = -O0 -DZSTD_NO_INLINE
yaml_FROM    = libyaml
yaml_SRC     = src/*.c
yaml_CFLAGS  = -Iinclude $(COLD) -DYAML_VERSION_MAJOR=0 -DYAML_VERSION_MINOR=2 -DYAML_VERSION_PATCH=5 -DYAML_VERSION_STRING="0.2.5"
yaml_HEADERS = include/yaml.h
apr1_SRC     = crypt_md5.c
cmocka_SRC   = src/cmocka.c
cmocka_CFLAGS  = -Iinclude -D_GNU_SOURCE -DHAVE_MALLOC_H -DHAVE_INTTYPES_H -DHAVE_SIGNAL_H -DHAVE_STRINGS_H -DHAVE_CLOCK_REALTIME \
	-DHAVE_GCC_THREAD_LOCAL_STORAGE -DHAVE_SIGLONGJMP -DHAVE_STRSIGNAL -DHAVE_STRUCT_TIMESPEC
cmocka_HEADERS = include/cmocka.h
seccomp_FROM = libseccomp
seccomp_SRC  = src/*.c
seccomp_SKIP = src/arch-syscall-dump.c
seccomp_CFLAGS  = -Iinclude $(COLD)
seccomp_HEADERS = include/seccomp.h include/seccomp-syscalls.h
crypt_FROM   = libxcrypt
crypt_SRC    = $(patsubst %,lib/%.c,alg-sha512 crypt crypt-bcrypt crypt-sha512 util-*)
crypt_CFLAGS = -I. -Ilib -D_GNU_SOURCE -DHAVE_CONFIG_H -DIN_LIBCRYPT
crypt_HEADERS = crypt.h

# ---- The configure scripts of these two take as long as their compilation, and libc is always the same. HAVE lists what they would
# find. For a new version, run its configure once, and compare. ----
archive_FROM = libarchive
archive_HAVE = $(patsubst %,%_H,CTYPE DIRENT ERRNO FCNTL GRP INTTYPES LANGINFO LIMITS LINUX_FS POLL PTHREAD PWD SIGNAL SPAWN STDINT STDLIB STRING \
	SYS_IOCTL SYS_STAT SYS_TIME SYS_TYPES SYS_WAIT SYS_XATTR TIME UNISTD UTIME WCHAR ZLIB ZSTD) $(patsubst %,DECL_%_MAX,INT32 INT64 INTMAX SIZE \
	SSIZE UINT32 UINT64 UINTMAX) $(patsubst %,DECL_%_MIN,INT32 INT64 INTMAX) CHOWN EILSEQ FCHDIR FCHMOD FCHOWN FCNTL FORK FSEEKO FSTAT FSTATAT \
	FTRUNCATE FUTIMENS GETEGID GETEUID GETPID GETRESUID LCHMOD LCHOWN LIBZSTD LINK LINKAT LOCALTIME_R LSTAT MBRTOWC MKFIFO MKNOD MKSTEMP \
	NL_LANGINFO OPENAT PIPE POLL POSIX_SPAWNP STRUCT_STAT_ST_BLKSIZE STRUCT_STAT_ST_MTIM_TV_NSEC SYMLINK SYSCONF UNLINKAT UTIMENSAT VFORK WCRTOMB \
	WCSCPY WCSLEN WMEMCMP WMEMCPY WMEMMOVE WORKING_FS_IOC_GETFLAGS ZSTD_compressStream ZSTD_minCLevel
archive_SRC = $(patsubst %,libarchive/archive_%.c,acl check_magic cmdline cryptor entry* hmac options ppmd8 random rb string* time util virtual \
	read read_add_passphrase read_data_into_fd read_open_* read_support_filter_* $(addprefix read_support_format_,empty raw tar zip) \
	write $(addprefix write_,add_filter_gzip add_filter_zstd disk_posix open_f* set_format set_format_pax set_format_ustar set_options)) \
	libarchive/filter_fork_posix.c
archive_CFLAGS = -D_GNU_SOURCE -DPLATFORM_CONFIG_H="stddef.h" -D__LIBARCHIVE_CONFIG_H_INCLUDED -DARCHIVE_XATTR_LINUX -DMAJOR_IN_SYSMACROS \
	-DSIZEOF_INT=4 -DSIZEOF_LONG=8 $(archive_HAVE:%=-DHAVE_%)
archive_HEADERS = libarchive/archive.h libarchive/archive_entry.h
archive_NEEDS = z zstd
curl_SRC = lib/*.c lib/*/*.c
curl_SKIP = lib/vssh/% $(patsubst %,lib/vtls/%.c,apple gtls openssl rustls schannel% wolfssl) $(patsubst %,lib/vauth/%.c,gsasl krb5% ntlm% \
	spnego% %_sspi) $(patsubst %,lib/%.c,altsvc amigaos cf-h2-proxy cookie curl_ntlm_core dict dllmain file gopher hsts http_aws_sigv4 \
	http_httpsig http_negotiate http_ntlm imap macos md4 memdebug mqtt netrc pop3 psl rtsp telnet tftp thrd% vdns/asyn-% vdns/doh \
	vquic/cf-ngtcp2% vquic/cf-quiche %_gssapi %_sspi %ldap)
curl_DISABLE = ALTSVC AWS COOKIES DICT DOH FILE FORM_API GOPHER HSTS HTTPSIG IMAP KERBEROS_AUTH LDAP LDAPS MQTT NEGOTIATE_AUTH NETRC POP3 \
	RTSP TELNET TFTP WEBSOCKETS
curl_HAVE = $(patsubst %,%_H,ARPA_INET DIRENT FCNTL IFADDRS LIBGEN NETDB NETINET_IN NETINET_IP NETINET_TCP NETINET_UDP NET_IF POLL PWD \
	STDATOMIC STDBOOL STRINGS SYS_EVENTFD SYS_IOCTL SYS_PARAM SYS_SELECT SYS_UN UNISTD) ACCEPT4 ALARM ATOMIC BASENAME BOOL_T \
	CLOCK_GETTIME_MONOTONIC CLOCK_GETTIME_MONOTONIC_RAW DECL_FSEEKO EVENTFD FCNTL FCNTL_O_NONBLOCK FNMATCH FREEADDRINFO FSEEKO GETADDRINFO \
	GETADDRINFO_THREADSAFE GETHOSTNAME GETIFADDRS GETPEERNAME GETSOCKNAME GETTIMEOFDAY GMTIME_R IF_NAMETOINDEX MEMRCHR POLL REALPATH RECV \
	SA_FAMILY_T SEND SIGACTION SIGNAL SIGSETJMP SOCKADDR_IN6_SIN6_SCOPE_ID SOCKET STRUCT_SOCKADDR_STORAGE STRUCT_TIMEVAL SUSECONDS_T \
	THREADS_POSIX
curl_CFLAGS = -Iinclude -Ilib -I$(CURDIR) $(MBEDTLS_CONFIG) $(COLD) -D_GNU_SOURCE -DBUILDING_LIBCURL -DCURL_STATICLIB -DUSE_IPV6 \
	-DUSE_MBEDTLS -DCURL_OS="x86_64-pc-linux-gnu" -DGETHOSTNAME_TYPE_ARG2=size_t -DSIZEOF_CURL_SOCKET_T=4 $(patsubst %,-DSIZEOF_%=8,CURL_OFF_T \
	LONG OFF_T SIZE_T TIME_T) $(curl_DISABLE:%=-DCURL_DISABLE_%) $(curl_HAVE:%=-DHAVE_%)
curl_HEADERS = include/curl
curl_NEEDS = mbedtls
# The slowest come first, so that no core is idle at the end.
LIBS = mbedtls z zstd curl archive yyjson nghttp2 seccomp raft lmdb yaml crypt apr1 ev x25519 llhttp isal deflate
TEST_LIBS = cmocka zstd_packer

# ---- musl, and the headers of the kernel and the compiler without those of the machine's libc ----
musl_SRC  = crt/*.c src/*/*.c src/malloc/mallocng/*.c
musl_SKIP = $(patsubst %,src/%/%,aio complex crypt ipc math mq search) src/prng/%48.c src/stdlib/%cvt.c src/stdlib/wcs% \
	$(patsubst %,src/thread/%_%,cnd mtx thrd tss pthread_barrierattr pthread_condattr pthread_rwlockattr pthread_spin) \
	$(patsubst %,src/stdio/%.c,%wprintf %wscanf %wc %wchar %ws %memstream fmemopen fopencookie) \
	$(patsubst %,src/locale/%.c,cat% iconv% strfmon %textdomain %xfrm) $(patsubst %,src/misc/%.c,fmtmsg getopt% wordexp) \
	$(patsubst %,src/network/%.c,ether gethostby% getservby% ns_parse) \
	$(patsubst %,src/passwd/%.c,fget% getsp% put%) $(patsubst %,src/string/%.c,wcp% wcsca% wcsnc%)
math_SRC  = $(patsubst %,src/math/%.c,__fpclassify* __math_* __signbit* *_data ceil copysign* exp exp2 floor fmax* fmin* fmod frexp* ldexp \
	llround log log1p log2 log2f lround pow rint round scalbn* trunc)
# $(call files,NAME,FOLDER), sorted: their order is that of the code in the executable. Make's own `wildcard` may have seen the folder empty.
files = $(filter-out $($(1)_SKIP),$(sort $(shell cd $(2) && echo $($(1)_SRC))))
LIB_RECIPES = dist/make/libraries.mk dist/scripts/build-library
LIBC_musl = $(D)/musl/libc/lib/libc.a
LIBC_san = | $(D)/.packages-san
$(LIBC_musl): $(call src,musl)/.unpacked $(LIB_RECIPES) | $(D)/.warned
	@$(call say,LIB,musl/libc)
	$(Q)mkdir -p $(D)/musl/system && ln -sfnT "$$($(GCC) -print-file-name=include)" $(D)/musl/system/compiler
	$(Q)ln -sfn -t $(D)/musl/system /usr/include/linux /usr/include/asm-generic /usr/include/bpf \
		"$$(ls -d /usr/include/asm /usr/include/x86_64-linux-gnu/asm 2>/dev/null | tail -n 1)"
	$(Q)rm -rf $(D)/musl/libc && mkdir -p $(D)/musl/libc/obj && cd $(D)/musl/libc/obj && \
		$(abspath $(<D))/configure --prefix=$(abspath $(D)/musl/libc) --disable-shared --disable-wrapper CC='$(GCC)' CFLAGS='$(HARDEN) -w' >configure.log && \
		MAKEFLAGS= make -s -j"$$(nproc)" install AR=ar RANLIB=ranlib BASE_SRCS='$$(addprefix $$(srcdir)/,$(sort $(call files,musl,$(<D)) $(call files,math,$(<D))))'
	$(Q)rm $(D)/musl/libc/include/crypt.h        # it would hide libxcrypt's

LIBCC_musl = $(GCC) $(call musl,$(abspath $(D)),$(CURDIR))
LIBCC_san = $(CC_san)
LIBFLAGS_musl = -O2 -pipe -ffunction-sections -fdata-sections $(NO_TABLES) $(HARDEN) -w
LIBFLAGS_san = -O1 -g -fsanitize=address -fno-omit-frame-pointer -w   # undefined behaviour is looked for in our own code only
# $(call library,flavour,name): its objects, archive and headers under build/deps/FLAVOUR
define library
$(D)/$(1)/lib/lib$(2).a: $(call src,$(or $($(2)_FROM),$(2)))/.unpacked $($(2)_NEEDS:%=$(D)/$(1)/lib/lib%.a) $(FORTIFY) $(LIB_RECIPES) $(LIBC_$(1))
	@$$(call say,LIB,$(1)/$(2))
	$$(Q)CC='$$(LIBCC_$(1))' CFLAGS='$$(LIBFLAGS_$(1)) $$($(2)_CFLAGS) $(if $($(2)_NEEDS),-isystem $(abspath $(D))/$(1)/include)' HEADERS='$($(2)_HEADERS)' \
		dist/scripts/build-library $$(abspath $$(<D) $(D)/$(1)) $(2) $$(call files,$(2),$$(<D))
endef
$(foreach f,musl san,$(foreach l,$(LIBS) $(TEST_LIBS),$(eval $(call library,$(f),$(l)))))
archives = $(foreach f,musl san,$(1:%=$(D)/$(f)/lib/lib%.a))

# ---- What single libraries need besides ----
$(foreach f,musl san fuzz,$(B)/$(f)/obj/roles/runtime/image/gunzip.o): $(call src,libisal)/.unpacked
$(foreach f,musl san fuzz,$(B)/$(f)/obj/roles/runtime/image/pack.o): $(call src,libdeflate)/.unpacked
# AddressSanitizer keeps an unused table that names every format.
$(D)/san/lib/libarchive.a: archive_SRC = libarchive/*.c
LIBS_san = zstd_packer
$(call archives,raft): $(call src,raft)/include/raft.h
$(call src,raft)/include/raft.h: $(call src,raft)/.unpacked
	$(Q)sed 's/@enable_v0@/no/' $@.in > $@
$(call archives,seccomp): $(call src,libseccomp)/include/configure.h
$(call src,libseccomp)/include/configure.h: $(call src,libseccomp)/.unpacked
	$(Q)echo '#define HAVE_LINUX_SECCOMP_H 1' > $@
# The headers that libxcrypt's autoreconf, configure and make would write.
CRYPT_HASHES = ,bcrypt,sha512crypt,
CRYPT_HAVE = ENDIAN_H EXPLICIT_BZERO FCNTL_H GETENTROPY GETRANDOM MAX_ALIGN_T STATIC_ASSERT_IN_ASSERT_H SYSCALL SYS_RANDOM_H SYS_STAT_H \
	SYS_SYSCALL_H SYS_TYPES_H UNISTD_H
$(call archives,crypt): $(call src,libxcrypt)/crypt.h
$(call src,libxcrypt)/crypt.h: $(call src,libxcrypt)/.unpacked
	$(Q)cd $(@D) && { echo '#include <stdalign.h>'; printf '#define %s 1\n' $(CRYPT_HAVE:%=HAVE_%) ENABLE_FAILURE_TOKENS ENDIANNESS_IS_LITTLE; \
		sed 's/.*"version": \("[^"]*"\).*/#define PACKAGE_VERSION \1\n/' .unpacked; } > config.h
	$(Q)cd $(@D) && export LC_ALL=C && perl build-aux/scripts/gen-crypt-hashes-h lib/hashes.conf $(CRYPT_HASHES) > crypt-hashes.h && \
		perl build-aux/scripts/gen-crypt-symbol-vers-h no SYMVER_MIN=XCRYPT_2.0 SYMVER_FLOOR=XCRYPT_2.0 COMPAT_ABI=no lib/libcrypt.map.in > crypt-symbol-vers.h && \
		perl build-aux/scripts/gen-crypt-h lib/crypt.h.in config.h lib/hashes.conf $(CRYPT_HASHES) > crypt.h
$(call src,apr1)/.unpacked: $(call src,musl)/.unpacked dist/patches/apr1/prefix.patch
	$(Q)mkdir -p $(@D) && cp $(<D)/src/crypt/crypt_md5.c $(@D) && patch -s -p1 -d $(@D) < $(word 2,$^) && touch $@

# Mbed TLS' options change the layout of its structs. Its headers are system headers, so -MMD does not list what they include.
$(call archives,mbedtls): net/tls/mbedtls_config.h net/tls/hooks.h net/tls/sha256.h
TLS_USERS = $(wildcard net/tls/*.c tests/unit/net/tls/*.c tests/fuzz/tls_*.c)
$(foreach f,musl san fuzz,$(TLS_USERS:%.c=$(B)/$(f)/obj/%.o)): net/tls/mbedtls_config.h $(call src,mbedtls)/.unpacked

##@ Check
outdated: | $(D)/.packages-build             ## list the libraries and catalogue images that have newer versions; REGISTRY_MIRROR=URL replaces Docker Hub
	$(Q)$(libraries) outdated $(CATALOGUE)
.PHONY: outdated
