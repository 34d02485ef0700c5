/* SPDX-License-Identifier: Apache-2.0 */
/* All limits on external input, one line each with its reason. Tests try the limit and one more. */
#pragma once

#define LIMIT_HTTP_HEAD_BYTES      (64 * 1024)         /* request line + headers; tokens and cookies fit, abuse does not */
#define LIMIT_HTTP_TARGET_BYTES    (32 * 1024)         /* request target: the longest task filters of the GUI are far below */
#define LIMIT_HTTP_METHOD_BYTES    31                  /* of a request that a proxy forwards; the longest registered one has 17 */
#define LIMIT_HTTP_HEADERS         100                 /* header fields in one request */
#define LIMIT_HTTP_ANSWER_HEADERS  400                 /* in a response, which may set many cookies */
#define LIMIT_HTTP_BODY_BYTES      (64 * 1024 * 1024)  /* upper end of any route's own bound */
#define LIMIT_HTTP_BODY_IGNORED    (64 * 1024)         /* body on routes that take none: libraries add `{}` to GET and DELETE */
#define LIMIT_HTTP_CONNECTIONS     15000               /* our platforms give a process at least 20,000 descriptors */
#define LIMIT_HTTP_HEAD_US         (15LL * 1000000)    /* time for a client to send its request headers */
#define LIMIT_HTTP_IDLE_US         (75LL * 1000000)    /* keep-alive connection without a request */
#define LIMIT_HTTP_STALL_US        (60LL * 1000000)    /* no progress in receiving a body or sending a response */
#define LIMIT_HTTP_PIPELINE_BYTES  (16 * 1024)         /* read ahead while a request is being answered */
#define LIMIT_HTTP_LINGER_US       (2LL * 1000000)     /* after a rejection: time for the client to read the response */
#define LIMIT_HTTP_LINGER_BYTES    (1024 * 1024)       /* after a rejection: body bytes read and discarded */
#define LIMIT_HTTP_POOL            256                 /* idle client connections a loop keeps */
#define LIMIT_HTTP_POOL_IDLE_US    (30LL * 1000000)    /* below any server's keep-alive timeout */
#define LIMIT_H2_STREAMS           100                 /* concurrent requests per HTTP/2 connection: the minimum browsers expect */
#define LIMIT_STREAM_HIGH_BYTES    (256 * 1024)        /* pending output above which the producer is paused */
#define LIMIT_STREAM_LOW_BYTES     (64 * 1024)         /* pending output below which the producer resumes */
#define LIMIT_STREAM_IN_BYTES      (32 * 1024 * 1024)  /* unconsumed input: larger than any frame or body chunk */
#define LIMIT_SSE_BACKLOG_BYTES    (8 * 1024 * 1024)   /* a subscriber this far behind is disconnected */
#define LIMIT_EVENTS_KEPT          4096                /* Marathon events kept for listeners that reconnect */
#define LIMIT_EVENTS_KEPT_BYTES    (4 * 1024 * 1024)   /* replayed all at once, so below the slow-listener limit */
#define LIMIT_EVENTS_UNSENT_BYTES  (64 * 1024 * 1024)  /* beyond this they are sent without pauses for other clients */
#define LIMIT_PATTERN_WORK         (256 * 1024)        /* steps that a replacement by a regular expression may take: about a millisecond */
#define LIMIT_PATTERN_STEPS        200                 /* of a regular expression: a match costs this times the text length; Mesos' RE2 has 100 */
#define LIMIT_JSON_DEPTH           64                  /* nesting of untrusted JSON */
#define LIMIT_JSON_VALUES          1000000             /* per request: 10,000 apps as GET lists them */
#define LIMIT_PB_DEPTH             64                  /* nesting of untrusted protobuf messages */
#define LIMIT_RPC_FRAME_BYTES      (16 * 1024 * 1024)  /* one frame between our own nodes */
#define LIMIT_RPC_ANONYMOUS_BYTES  (64 * 1024)         /* one frame of a peer without a certificate: a join request fits */
#define LIMIT_RPC_CALLS            10000               /* unanswered calls on one connection */
#define LIMIT_MASTERS              15                  /* rows of masters: voters, learners and those being replaced */
#define LIMIT_MASTER_TOKENS        64                  /* unexpired join tokens for masters */
#define LIMIT_RECORD_BYTES         (16 * 1024 * 1024)  /* one RecordIO record */
#define LIMIT_OP_BYTES             (4 * 1024 * 1024)   /* one replicated command */
#define LIMIT_DUMP_ROW_BYTES       (32 * 1024 * 1024)  /* one stored value in a dump: several commands may have built it */
#define LIMIT_DUMP_BLOCK_BYTES     (33 * 1024 * 1024)  /* one block of a dump: its rows plus one row of maximum size */
#define LIMIT_QUORUM_VOTERS        7                   /* masters that vote; more only make every change slower */
#define LIMIT_QUORUM_MEMBERS       15                  /* voters and learners: seven voters, and room to replace them all */
#define LIMIT_SNAPSHOT_BYTES       (1ULL << 40)        /* a snapshot of the replicated state */
#define LIMIT_CLIENTS              65536               /* clients whose last result is kept for retries */
#define LIMIT_SEAL_ROUNDS          10000000            /* key derivation, a few seconds; a file could otherwise demand any number */
#define LIMIT_VOLUME_NAME_BYTES    200                 /* a named volume's name, which becomes a file name */
#define LIMIT_VOLUME_PIECE_BYTES   (512 * 1024)        /* of a volume's files in one RPC frame */
#define LIMIT_VOLUME_ENTRY_BYTES   (4 * 1024 * 1024)   /* one file's path and attributes, or one block */
#define LIMIT_VOLUME_DEPTH         512                 /* nested directories in a volume: each takes a descriptor */
#define LIMIT_DATABASE_FILES       256                 /* of a user in one directory of a database: each reload compares them with the standby's */
#define LIMIT_DATABASE_LIST_BYTES  (64 * 1024)         /* the paths of all those files */
#define LIMIT_VOLUME_COPIERS       64                  /* jobs that have copiers on one agent, besides keepers */
#define LIMIT_VOLUME_DUPLICATES    64                  /* volumes that one operation copies, as for a clone: each takes a process */
#define LIMIT_VOLUME_JOBS          32                  /* moves, restores and backups at a time */
#define LIMIT_SECOND_COPIES        32                  /* protected volumes of a cluster, besides databases that only save their WAL */
#define LIMIT_BACKUP_HEAD_BYTES    (64 * 1024)         /* a backup's header */
#define LIMIT_BACKUP_KEYS_BYTES    (1024 * 1024)       /* keys sealed in a backup */
#define LIMIT_BACKUP_PIECE_BYTES   (1024 * 1024)       /* of a backup in one RPC frame */
#define LIMIT_VIEW_ENTRY_BYTES     (1024 * 1024)       /* one row of the node view */
#define LIMIT_VIEW_APPLIER_NAME    64                  /* name of a process that applies the node view */
#define LIMIT_RESOURCE_ROWS        1024                /* resources of one task, agent or offer */
#define LIMIT_ACCEPT_ITEMS         5000                /* operations and tasks in one ACCEPT; agents run tens of tasks */
#define LIMIT_FRAMEWORK_ROLES      1000                /* of one framework; Marathon has one for each group with a quota */
#define LIMIT_QUOTA_ROLES          1000                /* in one change of quotas or weights */
#define LIMIT_QUOTA_AMOUNTS        64                  /* resource names in a role's quota: four standard ones plus custom ones */
#define LIMIT_QUOTA_CHANGE_AMOUNTS 20000               /* in one change: 1,000 roles with ten guarantees and ten limits */
#define LIMIT_OPERATIONS           256                 /* unacknowledged operations per agent; the oldest are dropped */
#define LIMIT_RESOURCE_RANGES      16384               /* ranges of one resource: 65,536 ports, every fourth one */
#define LIMIT_RESOURCE_ITEMS       4096                /* items of one set */
#define LIMIT_DNS_FORWARDS         1024                /* queries waiting for upstream; more get SERVFAIL, as in dcos-net */
#define LIMIT_DNS_TCP_CONNECTIONS  1000                /* per address */
#define LIMIT_DNS_TCP_BYTES        (256 * 1024)        /* unanswered pipelined queries on one connection */
#define LIMIT_DNS_TCP_IDLE_US      (30LL * 1000000)    /* idle TCP connection; RFC 7766 leaves it to the server */
#define LIMIT_VIP_CONNECTIONS      5000                /* through the userspace proxy: two descriptors each */
#define LIMIT_EDGE_CONNECTIONS     9000                /* client connections: two descriptors each, out of 20,000 */
#define LIMIT_EDGE_IDLE            1000                /* idle backend connections kept for reuse */
#define LIMIT_EDGE_IDLE_SERVER     128                 /* idle connections per backend */
#define LIMIT_EDGE_RETRY_BYTES     (64 * 1024)         /* bytes of a request buffered for a retry on another backend */
#define LIMIT_EDGE_CHECKS          256                 /* passwords waiting to be hashed, some milliseconds each: a second's worth */
#define LIMIT_EDGE_ROWS            100000              /* tasks that one load balancer may report */
#define LIMIT_EDGE_PORT_ROUTES     10000               /* virtual hosts times paths of one port */
#define LIMIT_EDGE_PATH_READINGS   128                 /* ways in which apps may read one path; an honest path has about ten at most */
#define LIMIT_EDGE_READINGS_BYTES  (256 * 1024)        /* all of them together: a few milliseconds of work */
#define LIMIT_EDGE_HEADER_RULES    32                  /* header fields that one port sets or removes, each way */
#define LIMIT_EDGE_USERS           64                  /* with a password for one port */
#define LIMIT_EDGE_REDIRECTS       16                  /* regular expressions that one port tries on each request */
#define LIMIT_EDGE_LOG_BYTES       (1024 * 1024)       /* lines that a worker sends to its lb at once: about 4,000 requests */
#define LIMIT_EDGE_FAILURES        2000                /* pairs of an app and a reason that the leader remembers */
#define LIMIT_EDGE_PAGE_BYTES      (16 * 1024)         /* a port's own maintenance or error page */
#define LIMIT_DOMAINS_BYTES        (3 * 1024 * 1024)   /* all certificates with keys: as JSON they fit a task's secrets */
#define LIMIT_VIP_FLOWS            4000                /* UDP clients of the userspace proxy, a descriptor each; the longest idle is evicted */
#define LIMIT_IMAGE_LAYERS         200                 /* layers of an image; Docker allows 127. Their names fit two pages of mount options */
#define LIMIT_IMAGE_MANIFESTS      1000                /* images in one archive or layout */
#define LIMIT_IMAGE_JSON_BYTES     (4 * 1024 * 1024)   /* index, manifest or config of an image */
#define LIMIT_IMAGE_BYTES          (64LL << 30)        /* one layer or archive, unpacked */
#define LIMIT_IMAGE_DEPTH          200                 /* directory depth when layers are copied: three descriptors per level */
#define LIMIT_IMAGE_ENTRIES        5000000             /* files in one layer or archive */
#define LIMIT_IMAGE_US             (3600LL * 1000000)  /* to pull and prepare an image: allows a large one over a slow link */
#define LIMIT_LAYER_TOPICS         1024                /* shared layers that one agent tracks; it forgets the oldest */
#define LIMIT_LAYER_HOLDERS        256                 /* agents remembered for each: 1 MB in all */
#define LIMIT_REGISTRY_TOKEN_BYTES (64 * 1024)         /* response of a registry's token server; tokens must fit in a header */
#define LIMIT_REGISTRY_REFUSAL_BYTES (64 * 1024)       /* body of a registry's error response */
#define LIMIT_REGISTRY_DOWNLOADS   3                   /* concurrent layer downloads per image, as in Docker */
#define LIMIT_REGISTRY_REPO_BYTES  240                 /* repository name in the cluster's registry; with two digests it forms a store key */
#define LIMIT_REGISTRY_TAG_BYTES   128                 /* from the specification */
#define LIMIT_REGISTRY_MANIFEST_BYTES (LIMIT_KV_VALUE_BYTES - 1024) /* a store value, prefixed with its media type */
#define LIMIT_REGISTRY_UPLOADS     1000                /* uploads in progress on one node */
#define LIMIT_REGISTRY_UPLOAD_US   (3600LL * 1000000)  /* an idle upload expires after this */
#define LIMIT_REGISTRY_LIST        1000                /* names per response */
#define LIMIT_CNI_BYTES            (1024 * 1024)       /* a network's configuration, or the output of one of its plugins */
#define LIMIT_CNI_ROWS             256                 /* addresses, interfaces, routes of one result; plugins of one network */
#define LIMIT_CNI_PLUGIN_US        (60LL * 1000000)    /* a plugin that takes longer is killed; those for DHCP take seconds */
#define LIMIT_CNI_NETWORKS         16                  /* networks per container */
#define LIMIT_CREATED_NETWORKS     1000                /* that `dcos network create` keeps below one top-level group */
#define LIMIT_NETWORK_ALIASES      16                  /* further names of an app in one of a group's networks */
#define LIMIT_DNS_HELD             256                 /* queries of new containers that wait for their task's row */
#define LIMIT_PORT_MAPPINGS        512                 /* host ports mapped to one container */
#define LIMIT_FETCH_URIS           256                 /* of one task */
#define LIMIT_FETCH_URI_BYTES      4096                /* of one URI, and of the name it gets */
#define LIMIT_FETCH_BYTES          (64LL << 30)        /* one fetched file, or an archive's contents */
#define LIMIT_FETCH_REDIRECTS      10                  /* followed for one URI; curl's default is 30, browsers' 20 */
#define LIMIT_FETCH_STALL_US       (60LL * 1000000)    /* a download stalled this long fails, as in Mesos' fetcher */
#define LIMIT_FETCH_US             (3600LL * 1000000)  /* all URIs of a task */
#define LIMIT_FILES_READ_BYTES     (64 * 1024)         /* one response of /files/read: 16 pages, as in Mesos */
#define LIMIT_LOG_LINE_BYTES       (64 * 1024)         /* of a component's log; a longer one is sent in pieces */
#define LIMIT_LOG_FOLLOWERS        64                  /* concurrent followers of one node's logs */
#define LIMIT_STATSD_METRICS       1000                /* per container on a full node; also values per set */
#define LIMIT_STATSD_BYTES         ((size_t)8 << 20)   /* per container: Kafka sends 10,000s of metrics */
#define LIMIT_STATSD_NODE_BYTES    ((size_t)32 << 20)  /* all containers of a node */
#define LIMIT_STATSD_NAME_BYTES    512                 /* a metric's name, or its tags */
#define LIMIT_STATSD_DATAGRAM_BYTES 65536              /* all that UDP carries, so no line is cut */
#define LIMIT_LOG_SEARCHES         4                   /* concurrent log searches: each has a worker thread */
#define LIMIT_LOG_SEARCH_LINES     10000               /* lines per response, at most 16 KiB each */
#define LIMIT_REPORTED_PROBLEMS 1000         /* by all nodes together; nobody reads more */
#define LIMIT_FILES_PATH_BYTES     4096                /* name of a file that is followed */
#define LIMIT_FILES_FOLLOW_US      (60LL * 1000000)    /* how long /files/read may wait for data */
#define LIMIT_TASK_LINE_BYTES      (1024 * 1024)       /* a longer line of output may be split by a rotation */
#define LIMIT_LOG_FILES            100                 /* rotated files of one stream of a task */
#define LIMIT_FILES_BROWSE         10000               /* entries of one directory listed by /files/browse */
#define LIMIT_TASK_ARGS            4096                /* words of a task's command line */
#define LIMIT_JOB_RUNS             10000               /* active runs of one job: each waiting one takes 2 KB of the leader */
#define LIMIT_TASK_CHECKS          32                  /* health checks of one task, and its general one */
#define LIMIT_CHECK_INTERVAL_US    (100LL * 1000)      /* minimum interval, so that an interval of 0 is not a busy loop */
#define LIMIT_TASK_ENV_BYTES       (1024 * 1024)       /* environment of a task; execve takes about as much */
#define LIMIT_TASK_INFO_BYTES      (512 * 1024)        /* one launched task; its view row and its intent must fit their own limits */
#define LIMIT_DOCKER_PARAMETERS    1000                /* of one app; lists of them are copied as they grow */
#define LIMIT_SECCOMP_PROFILE_BYTES (1024 * 1024LL)    /* a profile in Docker's format; Docker's default has 17 KB */
#define LIMIT_SECCOMP_PROGRAMS     64                  /* filters that an agent keeps: one for each set of capabilities and profile in use */
#define LIMIT_WHITELIST_BYTES      (16 * 1024 * 1024)  /* host names of agents allowed in offers: 65,000 of maximum length */
#define LIMIT_FRAMEWORK_INFO_BYTES (256 * 1024)        /* a FrameworkInfo */
#define LIMIT_ASKED_AGENTS         4096                /* agent machines probed for liveness at once; others wait */
#define LIMIT_AGENT_INFO_BYTES     (256 * 1024)        /* an AgentInfo, with resources and attributes */
#define LIMIT_PAST_TASK_BYTES      (4 * 1024)          /* kept per ended task; larger ones lose labels and similar fields */
#define LIMIT_PAST_MESSAGE_BYTES   512                 /* kept of a status message */
#define LIMIT_MAINTENANCE_BYTES    (4 * 1024 * 1024)   /* a schedule, as JSON */
#define LIMIT_STATUSES             32                  /* statuses kept per task, newest last */
#define LIMIT_GROUP_TASKS          256                 /* tasks per group: all of them wait for the last one */
#define LIMIT_SCHED_CALL_BYTES     (32 * 1024 * 1024)  /* one scheduler call: a RECONCILE of 100,000 tasks, an ACCEPT with thousands */
#define LIMIT_CALL_DECODED_BYTES   (64 * 1024 * 1024)  /* one decoded call: 250,000 tasks to reconcile */
#define LIMIT_SCHED_BACKLOG_BYTES  (128 * 1024 * 1024) /* events a scheduler has not read: offers of 50,000 agents at once are 50 MB */
#define LIMIT_SCHED_CALLS_PER_S    20000               /* sustained calls per framework; excess and large calls are delayed */
#define LIMIT_SCHED_CALLS_AT_ONCE  20000               /* burst before throttling: acknowledgements after a partition */
#define LIMIT_SCHED_WAITING_BYTES  (64 * 1024 * 1024)  /* throttled calls per framework; more are dropped */
#define LIMIT_RECONCILE_CALLS      16                  /* in progress per scheduler; it retries anyway */
#define LIMIT_OFFER_CONSTRAINTS    1000                /* tests of attributes in a framework's constraints */
#define LIMIT_FRAMEWORKS           10000               /* not completed; each is a row of the registry */
#define LIMIT_FRAMEWORK_TASKS      500000              /* live or with an unacknowledged terminal status: ten on each of 50,000 agents */
#define LIMIT_LIBPROCESS_BYTES     LIMIT_SCHED_CALL_BYTES /* one libprocess message; the largest are scheduler calls */
#define LIMIT_LIBPROCESS_BACKLOG_BYTES LIMIT_SCHED_BACKLOG_BYTES /* unsent messages to a peer; more closes the link */
#define LIMIT_LIBPROCESS_SUBSCRIBE_BYTES (2 * LIMIT_FRAMEWORK_INFO_BYTES) /* framework and constraints, kept while connecting to its driver */
#define LIMIT_LIBPROCESS_PEERS     1000                /* driver-based schedulers plus pending authentications */
#define LIMIT_OPERATOR_CALL_BYTES (8 * 1024 * 1024)    /* one operator call: a maintenance schedule of all machines */
#define LIMIT_EXECUTOR_CALL_BYTES  (8 * 1024 * 1024)   /* one executor call: SUBSCRIBE repeats everything unacknowledged */
#define LIMIT_ATTACHED_INPUT_BYTES (64 * 1024)         /* input in flight to one container */
#define LIMIT_CONTAINER_ID_BYTES   242                 /* one part of a container ID, as in Mesos: with a few more characters it is a file name */
#define LIMIT_CONTAINER_DEPTH      8                   /* nesting depth of containers */
#define LIMIT_NESTED_ENDED         256                 /* ended sessions whose exit status can still be queried */
#define LIMIT_NESTED_CONTAINERS    10000               /* launched by operators' calls on one agent */
#define LIMIT_OPERATOR_FOLLOWERS   1000                /* event subscribers; the oldest is evicted, as with Mesos' max_operator_event_stream_subscribers */
#define LIMIT_OPERATOR_BACKLOG_BYTES (32 * 1024 * 1024) /* events queued while a subscriber is still reading the initial state */
#define LIMIT_CHECK_CAUSE_BYTES    256                 /* one-line cause of a failed health check, or launch progress */
#define LIMIT_APP_ID_BYTES         200                 /* with the 37 characters a task ID adds, it still fits a file name and a store key */
#define LIMIT_APPS_CHANGE_BYTES    (64 * 1024 * 1024)  /* definitions that one request changes; compressed they are one replicated command */
#define LIMIT_REQUEST_APPS_BYTES   (12 * 1024 * 1024)  /* of those, what a master proposes: they are stored in one step */
#define LIMIT_REQUEST_APPS         12000               /* with pods and groups: more than there are service ports */
#define LIMIT_CHANGE_DEPENDENCIES  250000              /* planning visits each of them twice */
#define LIMIT_APP_ELEMENTS         10000               /* elements per list or map in an app definition; a thousand is already many */
#define LIMIT_APP_FILES            2000                /* files and directories in an app's definition */
#define LIMIT_APP_FILES_BYTES      (2 * 1024 * 1024)   /* their contents and paths: each version stores them, in Base64 at worst */
#define LIMIT_APP_SEALED_BYTES     (128 * 1024)        /* secret values in a definition: each task carries them sealed */
#define LIMIT_APP_PUBLISHED_PORTS  512                 /* each is a socket for each address of every node */
#define LIMIT_KV_KEY_BYTES         400                 /* a key of the key-value service; an LMDB key holds 511 */
#define LIMIT_KV_VALUE_BYTES       (1024 * 1024)       /* its value: four fit one replicated command */
#define LIMIT_SECRET_BYTES         (LIMIT_KV_VALUE_BYTES - 1024) /* with its author, labels and seal it must fit a store value */
#define LIMIT_TASK_SECRETS_BYTES   (4 * 1024 * 1024)   /* all secret values of one task: its launch is one frame */
#define LIMIT_KV_OPS               128                 /* operations of one atomic request */
#define LIMIT_KV_LIST              10000               /* keys and directories per response */
#define LIMIT_KV_LIST_BYTES        (4 * 1024 * 1024)   /* keys and values per response */
#define LIMIT_KV_LEASES            10000               /* keys with a TTL: the leader scans them */
#define LIMIT_KV_TTL_MIN_US        (1LL * 1000000)     /* with less, a pause on a busy machine would expire a lock */
#define LIMIT_KV_TTL_MAX_US        (7LL * 86400 * 1000000)
#define LIMIT_KV_TIMEOUT_US        (60LL * 1000000)    /* how long a client may let a call wait */
#define LIMIT_KV_WATCHES           1000                /* of one master */
#define LIMIT_JOB_ID_BYTES         200                 /* id of a scheduled job: it is part of its tasks' names */
#define LIMIT_JOB_HISTORY          1000                /* ended runs kept per job and outcome (metronome.history.count) */
#define LIMIT_JOB_ITEMS            1000                /* runs started by one request */
#define LIMIT_KV_CALLS             100000              /* pending calls per master */
#define LIMIT_ZK_FRAME_BYTES       (1024 * 1024)       /* a request of a ZooKeeper client, unless --zookeeper-max-buffer says otherwise */
#define LIMIT_ZK_FRAME_MAX_BYTES   (LIMIT_OP_BYTES - 128 * 1024) /* maximum for that flag: with the client's identity it is one replicated command */
#define LIMIT_ZK_PATH_BYTES        (64 * 1024)         /* a znode's path; each name in it has at most 503 */
#define LIMIT_ZK_DEPTH             1000                /* names in a path: trees are walked by recursion */
#define LIMIT_ZK_ACL_BYTES         (4 * 1024)          /* a znode's ACL: each change in a multi rereads some */
#define LIMIT_ZK_AUTH_BYTES        1024                /* a client's credentials: each of its changes carries its identity */
#define LIMIT_ZK_CONNECTIONS       12000               /* of ZooKeeper clients to one master: a descriptor each, of 20,000 */
#define LIMIT_ZK_WAITING           1000                /* unanswered requests per client; at the limit, reading from it pauses */
#define LIMIT_ZK_WAITING_BYTES     (4 * 1024 * 1024)   /* total size of those requests */
#define LIMIT_ZK_BACKLOG_BYTES     (32 * 1024 * 1024)  /* unsent replies and events; more disconnects the client */
#define LIMIT_ZK_WATCHES           1000000             /* of all clients of one master */
#define LIMIT_ZK_HELLO_US          (10LL * 1000000)    /* time for a new connection to send its first request */
#define LIMIT_PACKAGE_BYTES        (1024 * 1024)       /* a package's definition, or the app it becomes; Universe's largest is 200 KB */
#define LIMIT_PACKAGE_REQUEST_BYTES (1024 * 1024)      /* a request to Cosmos: options with certificates fit */
#define LIMIT_PACKAGE_OPTIONS      10000               /* values in the options of a request; Universe's largest package has 600 */
#define LIMIT_REPOSITORY_BYTES     (64 * 1024 * 1024)  /* a package repository, unpacked; Universe is 30 MB */
#define LIMIT_REPOSITORIES         32                  /* per cluster: each is refetched every minute while in use */
#define LIMIT_YAML_BYTES           (1024 * 1024)       /* a Compose or env file; the largest of 500 public ones has 40 KB */
#define LIMIT_YAML_NODES           100000              /* values of a YAML file, with its aliases expanded */
#define LIMIT_YAML_KEYS            2000                /* of one YAML map: they are searched one by one */
#define LIMIT_YAML_DEPTH           32                  /* nesting of YAML, of ${A:-${B}}, and of include and extends */
#define LIMIT_COMPOSE_BYTES        (64 * 1024 * 1024)  /* memory for one Compose project, with all that it expands to */
#define LIMIT_BUILD_CONTEXT_BYTES  (1LL << 30)         /* the files of a build on the cluster: both sides read them all each time */
#define LIMIT_BUILD_CONTEXT_FILES  200000              /* with directories and links */
#define LIMIT_BUILD_ORDER_BYTES    ((size_t)64 << 20)  /* their list, with the Dockerfile and the secrets */
#define LIMIT_BUILD_NAMES          200                 /* bases, stages and arguments that are searched for logins */
#define LIMIT_BUILD_PROCESSES      4096                /* with threads */
#define LIMIT_BUILD_LOG_BYTES      ((size_t)256 << 10) /* the end of its log, on every master */
#define LIMIT_BUILDS_PENDING       8                   /* of one project that have not ended */
#define LIMIT_BUILDS_QUEUED        200                 /* of all projects */
#define LIMIT_BUILDS_AN_HOUR       300                 /* of one project: each is kept at least that long */
#define LIMIT_BUILDS_KEPT          100                 /* of one project, besides those whose images are needed */
#define LIMIT_RELEASE_BYTES        (32LL * 1024 * 1024) /* the request for a release, with its files: as much as Marathon takes at once */
#define LIMIT_RELEASE_PACKED_BYTES (8LL * 1024 * 1024) /* the same compressed; its apps must fit half of that, one replicated command */
#define LIMIT_RELEASE_TEXT_BYTES   200                 /* its commit, author and message: the list of releases has them all */
#define LIMIT_RELEASE_REASON_BYTES 2000                /* why it has failed; the rest is cut off */
#define LIMIT_RELEASE_PLANS        64                  /* requests for releases being planned at once: each holds its files */
#define LIMIT_RELEASES             50                  /* that a project keeps, as Marathon keeps versions */
#define LIMIT_RELEASES_BYTES       (64LL * 1024 * 1024) /* their compressed files and definitions, on every master */
#define LIMIT_RELEASES_PENDING     8                   /* of one project that wait for their turn or have it */
#define LIMIT_DEPLOY_TOKENS        4000                /* that one user has made: a few for each of 1,000 projects */
#define LIMIT_DEPLOY_TOKEN_RIGHTS  32                  /* of one token beyond its project; every role has them in memory */
#define LIMIT_COMPOSE_SERVICES     200                 /* of one project; the largest of those has 29 */
#define LIMIT_LIVE_READERS         100                 /* open live pages of a cluster: each may have a snapshot in memory */

/* Deployment from git. */
#define LIMIT_GIT_PROJECTS         500                 /* the leader keeps their records in memory */
#define LIMIT_GIT_SETTINGS_BYTES   (64LL * 1024)       /* these four keep a record within one store value */
#define LIMIT_GIT_LOG_BYTES        8192                /* the end of a deployment's output */
#define LIMIT_GIT_PREVIEWS         20                  /* of one project */
#define LIMIT_GIT_BRANCHES         500                 /* that ask for a preview */
#define LIMIT_GIT_JOBS             12                  /* pushes at a time, and as many looks at repositories */
#define LIMIT_GIT_PROJECT_PUSHES   3                   /* of those for one project; all but one wait */
#define LIMIT_GIT_PUSH_REFS        32                  /* of one push; each is a deployment */
#define LIMIT_GIT_HOOK_BYTES       (2LL * 1024 * 1024) /* a stranger's body is hashed on the loop; polling finds larger pushes */
#define LIMIT_GIT_PACK_BYTES       (256LL * 1024 * 1024) /* a push, a fetch, and a master's copy of a repository */
#define LIMIT_GIT_CACHES_BYTES     (1024LL * 1024 * 1024) /* all copies on one master */
#define LIMIT_GIT_TREE_BYTES       (512LL * 1024 * 1024) /* the files of a commit, which are written beside the master's state */
#define LIMIT_GIT_TREE_FILES       100000              /* Linux has 90,000 */
#define LIMIT_GIT_PATH_BYTES       1024                /* leaves room within PATH_MAX */
#define LIMIT_GIT_LISTING_BYTES    (32LL * 1024 * 1024) /* a list of files, branches or pull requests */
#define LIMIT_GIT_SPARE_BYTES      (512LL * 1024 * 1024) /* stay free on the master's disk */
#define LIMIT_GIT_MEMORY_BYTES     (1024LL * 1024 * 1024) /* of git, or of the client */
#define LIMIT_GIT_PROGRAM_US       (600LL * 1000000)   /* one run of git */
#define LIMIT_GIT_DEPLOY_US        (7200LL * 1000000)  /* all builds of a commit, and its release */

/* Hooks that get the addresses of the ready edges. */
#define LIMIT_HOOK_EDGES           64                  /* nodes that the leader probes every two seconds */
#define LIMIT_HOOK_TARGETS         32                  /* one call must update them within a minute */
#define LIMIT_HOOK_ANSWER_BYTES    (4UL * 1024 * 1024) /* a page of a provider's list */

/*
 * Retries for a held file lock: a killed process keeps its locks until the kernel has cleaned up.
 */
#define LIMIT_LOCK_LOOKS           200
#define LIMIT_LOCK_LOOK_MS         10
