# SPDX-License-Identifier: Apache-2.0
PACKAGES_test += restic rsync sqlite3
PACKAGES_test += xfsprogs            # a store with reflinks, in tests/durability/shared_room.sh
PACKAGES_test += btrfs-progs         # second copies of volumes
PACKAGES_test += postgresql          # tests/lib/postgres.sh makes an image of it

# These need micromamba.
postgis_CONDA = postgresql=17 pgvector postgis
postgis16_CONDA = postgresql=16 pgvector postgis
valkey_CONDA = valkey-server
postgres17_CONDA = postgresql=17
postgres18_CONDA = postgresql=18
CONDA_DATABASES = $(patsubst %,$(D)/programs/%/.ready,postgis postgis16 postgres17 postgres18 valkey)
$(CONDA_DATABASES): $(D)/programs/%/.ready:
	@$(call say,FETCH,$*)
	$(Q)rm -rf $(@D) && micromamba create -qy -p $(abspath $(@D)) -c conda-forge --override-channels $($*_CONDA)
	$(Q)touch $@
$(D)/peers/gosu:
	$(Q)bash -c '. tests/lib/bench.sh && peer gosu gosu'

.PHONY: test-durability test-vm-nfs
test-durability: all $(SERVER_ROOT) $(SERVER_IMAGES) $(B)/musl/steps $(D)/programs/image.tar $(D)/.packages-test ## busy databases are moved and backed up
	$(Q)E2E_SECONDS=1500 tests/run $(addprefix tests/durability/,backup_faults.sh busy_databases.sh copied_databases.sh shared_room.sh postgres_images.sh postgres_s3.sh postgres_large.sh)
	$(Q)E2E_SECONDS=3000 tests/run tests/durability/recovery.sh
	$(Q)for newer in postgis postgres18; do \
		POSTGRES_PREFIX=$(abspath $(D))/programs/$$newer E2E_SECONDS=1500 tests/run tests/durability/postgres_large.sh || exit; done
test-durability: $(CONDA_DATABASES) $(D)/peers/gosu $(patsubst %,$(D)/servers/%/index.json,wordpress mediawiki mariadb gitea)
test-deep: test-durability
deep-inputs: $(B)/musl/bench/log_upload
.PHONY: test-nights
test-nights: deep-inputs                     ## sixty nights of a server with 3 GB of data on a disk of 20 GB
	$(Q)NIGHTS=60 DISK_MB=20480 E2E_SECONDS=14400 tests/run tests/faults/backup_budget.sh
bench-recovery: $(SERVER_ROOT) $(SERVER_IMAGES)
bench bench-volumes bench-second_copy: $(D)/programs/image.tar
deep-inputs test-apps test-gui bench bench-updates: $(D)/programs/postgres17/.ready $(D)/programs/postgres18/.ready
deep-inputs test-apps: $(D)/servers/mariadb/index.json $(D)/servers/redis/index.json

# Unpacked only, as installing them would start a server on this machine.
test-vm-nfs: all $(D)/.packages-test $(D)/.packages-vm
	$(Q)bash -c '. tests/lib/bench.sh && peer nfs nfs-common nfs-kernel-server'
	$(Q)tests/vm/run tests/vm/nfs.sh
test-vm: $(if $(filter command line,$(origin E2E)),,test-vm-nfs)

# Ten seeds each for Debian's PostgreSQL, and for versions 17 and 18.
.PHONY: test-administrator
test-administrator: all $(D)/.packages-test $(D)/programs/postgres17/.ready $(D)/programs/postgres18/.ready ## chores, faults and restores of a database by seed; SEEDS="1 2"
	$(Q)first=1; for prefix in '' $(abspath $(D))/programs/postgres17 $(abspath $(D))/programs/postgres18; do \
		POSTGRES_PREFIX=$$prefix SEEDS="$(or $(SEEDS),$$(seq $$first $$((first + 9))))" E2E_SECONDS=3000 \
			tests/run tests/administrator/administrator.sh || exit; first=$$((first + 10)); done
test-deep: test-administrator
# pg_cron is not in conda-forge, so its two versions come from two releases of Debian.
cron15_SUITE = bookworm
cron17_SUITE = trixie
$(D)/programs/cron15 $(D)/programs/cron17: $(D)/programs/cron%: | $(D)/.packages-servers
	@$(call say,FETCH,pg_cron for PostgreSQL $*)
	$(Q)dist/scripts/debian-unpack $@ $(cron$*_SUITE) postgresql-$*-cron base-files coreutils dash libc-bin
	$(Q)rm -rf $@/usr/lib/*/libLLVM* $@/usr/lib/*/libz3* $@/usr/lib/llvm* $@/usr/lib/postgresql/*/lib/bitcode $@/usr/share/i18n $@/usr/*/perl* $@/usr/lib/*/perl*
deep-inputs: $(addprefix $(D)/programs/,cron15 cron17 postgis16/.ready postgis/.ready)
