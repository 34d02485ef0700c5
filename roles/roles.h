/* SPDX-License-Identifier: Apache-2.0 */
/* The table of roles: what main.c dispatches on. */
#pragma once

#include "net/base/base.h"

struct role {
	const char *name;                        /* "master" */
	const char *aliases[6];                  /* further argv[0] names */
	int (*main)(int argc, char **argv);      /* argv[0] is the role's name; returns the exit code */
	const char *help;                        /* one line */
	bool hidden;                             /* internal: not listed (executor, container init …) */
};

extern const struct role roles[];            /* ends with .name = NULL */

int master_main(int argc, char **argv);      /* roles/master */
int copies_main(int argc, char **argv);      /* roles/agent: read stored copies */
int backup_main(int argc, char **argv);      /* roles/master: write the cluster's state to a file */
int restore_main(int argc, char **argv);     /* roles/master: restore it from the file */
int replay_main(int argc, char **argv);      /* roles/master: run the allocator on a captured state */
int agent_main(int argc, char **argv);       /* roles/agent */
int executor_main(int argc, char **argv);    /* roles/agent: supervises one container, started by the agent */
int agent_fetch_main(int argc, char **argv); /* roles/agent: fetches the URIs of one task, started by the agent */
int agent_image_main(int argc, char **argv); /* roles/agent: finds or pulls, and unpacks one image, started by the agent */
int agent_unmount_main(int argc, char **argv); /* roles/agent/external.c, started by the agent */
int agent_copier_main(int argc, char **argv); /* roles/agent/copier, started by the agent */
int master_job_main(int argc, char **argv);  /* roles/master/storage/job, started by the master */
int master_git_main(int argc, char **argv);
int master_project_main(int argc, char **argv);
int agent_prune_main(int argc, char **argv); /* roles/agent: removes images from its store, started by the agent */
int agent_secrets_main(int argc, char **argv); /* roles/agent: writes changed secrets into containers, started by the agent */
int registry_main(int argc, char **argv);    /* roles/registry: the cluster's own registry of images */
int cni_main(int argc, char **argv);         /* roles/agent: CNI plugins for other runtimes */
int agent_network_main(int argc, char **argv); /* roles/agent: puts containers into networks, started by the agent */
int image_main(int argc, char **argv);       /* roles/agent: the `image` command */
int container_main(int argc, char **argv);   /* roles/agent: the `container` command */
int agent_cleanup_main(int argc, char **argv); /* roles/agent: ends what a dead agent left running */
int builder_main(int argc, char **argv);
int simpleservice_main(int argc, char **argv); /* roles/agent: the built-in image's program */
int dns_main(int argc, char **argv);         /* roles/dns */
int gen_resolvconf_main(int argc, char **argv);
int lb_main(int argc, char **argv);          /* roles/lb */
int adminrouter_main(int argc, char **argv); /* roles/adminrouter */
int log_main(int argc, char **argv);         /* roles/log */
int install_main(int argc, char **argv);     /* roles/install: this machine, or others over SSH */
int all_roles_main(const char *role, int argc, char **argv); /* roles/install: master or agent with --all-roles */
int uninstall_main(int argc, char **argv);
int upgrade_main(int argc, char **argv);     /* switch versions, on this machine or on all */
int pkgpanda_main(int argc, char **argv);    /* the versions that are installed */
int verify_main(int argc, char **argv);      /* roles/install: releases and installed versions */
int sbom_main(int argc, char **argv);
int services_main(int argc, char **argv);    /* roles/install: the roles of an installed machine */
int doctor_main(int argc, char **argv);      /* roles/doctor: what works on this machine, and what does not */
int netcheck_main(int argc, char **argv);    /* roles/doctor: only the network checks */
int cli_main(int argc, char **argv);         /* roles/cli: `dcos` and `dcos-node cli` */
int kv_main(int argc, char **argv);          /* roles/cli/kv.c */
int up_main(int argc, char **argv);          /* roles/cli/up/up.c: `dcos-node up` */
int down_main(int argc, char **argv);
int status_main(int argc, char **argv);
int master_mail_main(int argc, char **argv);
int master_hook_main(int argc, char **argv);
