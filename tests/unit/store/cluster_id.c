/* SPDX-License-Identifier: Apache-2.0 */
/* The level at which a cluster began, for ids of every release. */
#include "store/cluster_id.h"
#include "store/features.h"
#include "tests/lib/test.h"

TEST(cluster_id, a_new_id_has_the_level_of_this_build)
{
	char id[CLUSTER_ID_BYTES], other[CLUSTER_ID_BYTES];
	cluster_id_make(id);
	cluster_id_make(other);
	EQ_INT(cluster_id_level(id), FEATURE_LEVEL);
	TRUE(strcmp(id, other) != 0);
}

TEST(cluster_id, release_86a8e349_finds_its_version_digit_in_a_new_id)
{
	char id[CLUSTER_ID_BYTES];
	cluster_id_make(id);
	EQ_INT(strlen(id), 36);
	EQ_INT(id[14], '8');
}

TEST(cluster_id, ids_of_other_releases_keep_their_level)
{
	EQ_INT(cluster_id_level(""), 0);
	EQ_INT(cluster_id_level("3f0c5a1e-77b2-4c1d-9e55-0a6b1c2d3e4f"), 3);
	EQ_INT(cluster_id_level("3f0c5a1e-77b2-8c1d-9e55-0a6b1c2d3e4f"), 4);
	EQ_INT(cluster_id_level("3f0c5a1e-77b2-8005-8dc0-5dc01c2d3e4f"), 5);
	EQ_INT(cluster_id_level("3f0c5a1e-77b2-801a-8dc0-5dc01c2d3e4f"), 26);
}
