/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/machine.h"
#include "tests/lib/test.h"

TEST(log_machine, a_cpu_time_that_decreases_has_no_share)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct measures m = { .arena = &a };
	machine_cpu(&(struct cpu_times){ .idle = 100, .wait = 50, .total = 150 },
		    &(struct cpu_times){ .idle = 201, .wait = 49, .total = 250 }, &m);
	EQ_STR(m.rows[m.count - 1].name, "cpu.wait");
	TRUE(m.rows[m.count - 1].value == 0);
}

TEST(log_machine, guests_count_once)
{
	struct cpu_times t;
	TRUE(machine_parse_stat(STR("cpu  50 10 10 30 0 0 0 0 20 5\n"), &t));
	TRUE(t.user == 35 && t.guest == 25 && t.total == 100);
}

TEST(log_machine, images_are_no_disks)
{
	TRUE(machine_is_disk(STR("/dev/sda1"), STR("ext4")));
	TRUE(machine_is_disk(STR("tank/mesos"), STR("zfs")));
	FALSE(machine_is_disk(STR("/dev/loop3"), STR("squashfs")));
	FALSE(machine_is_disk(STR("tmpfs"), STR("tmpfs")));
}

TEST(log_machine, mount_points_are_decoded)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(machine_mount_point(&a, STR("/mnt/disk\\0402\\134")), "/mnt/disk 2\\");
	EQ_STR(machine_mount_point(&a, STR("/mnt/a\\04")), "/mnt/a\\04");
}
