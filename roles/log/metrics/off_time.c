/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/off_time.h"

#include <dirent.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "roles/log/metrics/recorder.h"
#include "roles/log/metrics/tallies.h"
#include "roles/node/machine/boot.h"

#define RAN_SEC     90  /* a shutdown stops the services before this role */
#define PIECE_SEC   600 /* a question about a part of a long outage finds some of it */
#define LONGEST_SEC (DAY / SEC)

static bool has_rebooted(const struct logs *lg)
{
	AUTO_FREE char *path = node_path(&lg->node, "metrics/boot"), *before = NULL;
	AUTO_FREE char *dir = node_path(&lg->node, "metrics");
	char now[BOOT_ID_MAX];
	struct err e = { 0 };
	(void)file_read(path, &before, &(struct err){ 0 }); /* absent at the first start */
	if (boot_read_id(now, &e) != 0 || node_mkdirs(dir, 0700, &e) != 0 ||
	    (!cstr_eq(before, now) && file_write_text(path, 0600, now, &e) != 0))
		LOG(WARN, "the history will not show when this machine was off", "error=\"%s\"",
		    e.text);
	return e.code == 0 && before && !cstr_eq(before, now);
}

static void record_pieces(const struct logs *lg, const char *path, int64_t from_sec)
{
	const int64_t now_sec = loop_unix_us(lg->node.loop) / SEC;
	for (int64_t at = MAX(from_sec, now_sec - LONGEST_SEC); at < now_sec; at += PIECE_SEC) {
		const struct app_tally t = {
			.first_sec = (uint32_t)at,
			.figures.of[FIGURE_SERVER_OFF] =
				(float)MIN(now_sec - at, (int64_t)PIECE_SEC),
		};
		recorder_add_tally(lg->recorder, path, &t);
	}
}

void off_time_record(const struct logs *lg, int64_t last_sec)
{
	AUTO_FREE char *dir = node_path(&lg->node, TALLIES_DIR);
	DIR *d = has_rebooted(lg) && last_sec != 0 ? opendir(dir) : NULL;
	if (!d)
		return;
	for (const struct dirent *entry; (entry = readdir(d));) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, entry->d_name);
		struct stat st;
		if (stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
		    st.st_mtim.tv_sec >= last_sec - RAN_SEC)
			record_pieces(lg, path, last_sec);
	}
	(void)closedir(d);
}
