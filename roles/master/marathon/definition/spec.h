/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One version of an app: its canonical JSON and the parsed fields that scheduling needs. Immutable,
 * except for spec_add_image_volume and the cache of spec_text, with a single owner.
 */
#pragma once

#include <yyjson.h>

#include "net/base/arena.h"
#include "net/base/err.h"
#include "proto/records.pb.h"
#include "roles/mesos/published.h"
#include "roles/master/marathon/definition/mounts.h"

/* The role of definitions, instances and reservations stored before roles were supported. */
#define ROLE_BEFORE_ROLES "slave_public"

enum constraint_op { OP_UNIQUE, OP_CLUSTER, OP_GROUP_BY, OP_LIKE, OP_UNLIKE, OP_MAX_PER, OP_IS };
const char *constraint_op_name(enum constraint_op op);       /* "GROUP_BY" */

struct constraint {
	const char *field;          /* "hostname" or an attribute */
	enum constraint_op op;
	const char *value;          /* NULL: none */
};

/*
 * How a new configuration replaces the old one. CANARY: some new instances must first stay ready
 * for a while. BLUE_GREEN: all new instances must, alongside the old ones, which then stop
 * together.
 */
enum upgrade_kind { UPGRADE_ROLLING, UPGRADE_CANARY, UPGRADE_BLUE_GREEN };
#define OBSERVE_SECONDS 60      /* the default for CANARY and BLUE_GREEN */

enum version_verdict { VERSION_UNKNOWN, VERSION_GOOD, VERSION_FAILED };

enum network_mode { NETWORK_HOST, NETWORK_BRIDGE, NETWORK_CONTAINER };

/* A port of an app whose containers have a network of their own. */
struct port_mapping {
	int64_t host;               /* agent port; 0: any, -1: none */
	uint32_t container;         /* 0: the same as the agent port */
};

/* the work directory's disk; part of another disk; a whole disk */
enum disk_type { DISK_ROOT, DISK_PATH, DISK_MOUNT };

/* A sandbox directory that outlives its tasks. */
struct persistent {
	const char *path;
	int64_t size_milli;         /* MB; the minimum for DISK_MOUNT */
	enum disk_type type;
	int64_t max_milli;          /* DISK_MOUNT: largest acceptable disk */
	const char *profile;        /* of the disk; NULL: it has none */
	struct constraint *constraints;     /* LIKE or UNLIKE, on the disk's path */
	size_t constraint_count;
};

/* A container of a pod, defined like an app. */
struct spec_member {
	const char *name;
	struct spec *app;           /* owned */
};

struct published_ports {
	struct published_port *rows;
	size_t count, cap;
};

struct spec {
	struct arena arena;         /* owns everything below */
	const char *id, *version, *last_scaling_at, *last_config_change_at;
	const char *generation;     /* see rec.App */
	const char *json;           /* canonical definition without version and versionInfo */
	size_t json_len;
	size_t known_len;           /* length of json before managedBy and the closing brace: Marathon's members */
	struct str hidden_json;     /* cache of spec_text */
	int64_t unix_us;
	int64_t first_us;           /* wall clock of the app's first version */
	const char *image;          /* of an app; NULL: none, or a pod */
	int64_t instances;
	int64_t cpus_milli, mem_milli, disk_milli, gpus_milli;
	int64_t mem_limit_milli;                /* tasks that exceed it are killed */
	bool any_agent;                         /* may use GPU agents without using GPUs (GPU_SCHEDULING_BEHAVIOR) */
	int64_t backoff_us, backoff_max_us;
	double backoff_factor;
	double health_min, over_max;            /* upgradeStrategy */
	enum upgrade_kind upgrade;
	/* how many new instances must be ready, and how long, before old ones stop */
	int64_t canaries, observe_us;
	bool rolls_back;                        /* when a new instance fails */
	int64_t deadline_us;                    /* also roll back after this time; 0: no limit */
	bool oldest_first;                      /* killSelection */
	bool unreachable_kept;                  /* unreachableStrategy disabled */
	int64_t inactive_after_us, expunge_after_us;
	bool require_ports;
	enum network_mode network;
	const char *network_name;               /* of the first named network, or NULL */
	uint32_t *ports;                        /* service ports: portDefinitions[].port, portMappings[].servicePort */
	size_t port_count;
	/* port_count entries; NULL on the host network, where each takes an agent port */
	struct port_mapping *mappings;
	const char *role;                       /* the role that it takes offers in */
	const char **roles;                     /* acceptedResourceRoles, or the default */
	size_t role_count;
	struct constraint *constraints;
	size_t constraint_count;
	struct persistent *volumes;             /* persistent volumes, if any */
	size_t volume_count;
	int64_t volumes_milli, root_milli;      /* total size of all volumes; of the DISK_ROOT ones */
	size_t *volumes_by_size;                /* their indices, largest first */
	struct volume_mounts mounts;            /* volumes by name, whose agent it must run on */
	const char **claims;                    /* "DRIVER NAME" of external volumes that only one task may use at a time */
	size_t claim_count;
	bool follows_secrets;                   /* label DCOS_RESTART_ON_SECRET_CHANGE: restart when an env secret changes */
	bool is_package;                        /* label DCOS_PACKAGE_NAME: Cosmos has installed it */
	const char **env_secrets;               /* sources of the secrets in its environment */
	size_t env_secret_count;
	size_t health_check_count;
	/*
	 * bit per health check (first 64) of a Marathon type: failures show during the grace period
	 */
	uint64_t early_checks;
	bool checks_reach;                      /* those never probe loopback; false in older definitions */
	enum version_verdict replaced;          /* of the version before this one */
	const char *executor;                   /* the app's own executor; NULL: the agent's */
	const char *readiness_name;             /* NULL: no readiness check */
	bool readiness_kept;                    /* preserveLastResponse */
	uint32_t *readiness_codes;              /* HTTP statuses that pass it */
	size_t readiness_code_count;
	bool edge_labels;                       /* it has a label for edges */
	const char *certified_groups;           /* it is an edge that serves these with SECRET_EDGE; or NULL */
	const char *edge_group;                 /* label HAPROXY_GROUP: edges that serve it; NULL: none */
	const char *managed_by;                 /* the `dcos apply` set that it belongs to, or NULL */
	const char **dependencies;
	size_t dependency_count;
	struct spec_member *members;            /* a pod's containers (pod.h); none for an app */
	size_t member_count;

	/* Our own fields: spec_extensions.c */
	bool *start_suffices;                   /* per dependency: it need not be ready; NULL: no startAfter */
	bool is_service, is_copy;               /* of a Compose project; of a clone, a trial or a proof */
	bool keeps_files;                       /* its containers do; see ../kept_files.h */
	bool every_node, run_once;
	bool at_most_once;                      /* its task is never replaced, whatever ends it */
	bool may_end;                           /* not every task that ends by itself is replaced */
	int64_t retries_max;                    /* if so: this many failed ones are */
	int64_t ready_us;                       /* a new instance fails if it is not ready by then; 0: never */
	int64_t first_check_us;                 /* added to ready_us while the first health check has not answered */
	bool irreversible, writes_data;         /* with both, a new image that has run is not rolled back */
	bool keeps_image_volumes, shares_image_volume;
	char *anchor;                           /* among `mounts`, see anchor_volume.h; or NULL */
	const char *image_volume;               /* among `mounts`; NULL: the image is not known to need it */
	struct published_ports published;
	bool has_extensions;                    /* it uses something that Marathon lacks */
	bool extends_container;                 /* such a thing is up to the agent */
};

/*
 * Parses a record whose JSON came from app_complete or pod_read; E_CORRUPT otherwise. Free with
 * spec_free.
 */
int spec_new(const rec_App *record, struct spec **out, struct err *e);
void spec_free(struct spec *s);     /* NULL ok */
/* Copy the canonical JSON definition into doc. */
yyjson_mut_val *spec_definition(yyjson_mut_doc *doc, const struct spec *s);
/* Its JSON, or that of roles/mesos/hidden.h. Only for the loop's thread. */
struct str spec_text(const struct spec *s, bool with_values);
static inline bool spec_has_values(const struct spec *s) { return spec_text(s, false).p != s->json; }
static inline bool spec_is_pod(const struct spec *s) { return s->member_count > 0; }
static inline bool spec_may_roll_back(const struct spec *s) { return s->rolls_back || s->deadline_us > 0; }
/*
 * For a volume's `external`: the driver is the provider or, for provider "dvdi", this option. NFS
 * is shared by default; other drivers are not.
 */
#define EXTERNAL_DRIVER_OPTION "dvdi/driver"
#define EXTERNAL_CSI_OPTION "pluginName"      /* with the provider "csi", marks a CSI volume */
#define VOLUME_PATH_MAX 200                   /* of a persistent volume, whose id contains it */
const char *external_driver(yyjson_val *external);
/* The option as its driver gets it: "dvdi/iops" -> "iops". NULL: it is not for this provider. */
const char *external_option(const char *provider, const char *key);
bool external_is_shared(yyjson_val *external);
size_t spec_agent_ports(const struct spec *s);      /* how many an instance takes */
/* Returns a record that borrows from the spec. */
rec_App spec_record(const struct spec *s);

/* The last part of spec_new. */
void spec_read_extensions(struct spec *s, yyjson_val *app);
/* Returns the first entry of a port's `publish` that is invalid, or NULL. */
const char *spec_read_published(struct arena *a, yyjson_val *app, struct published_ports *out);
/* Gives an app with imageVolumes the named volume for the VOLUME directories of its image. */
void spec_add_image_volume(struct spec *s);
