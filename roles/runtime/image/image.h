/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Images: references, the JSON of OCI layouts and `docker save` archives, and the store of unpacked layers. Parsing is pure.
 * Finding and unpacking run in a child process (unpack.c), since archives are untrusted and slow to unpack.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/base/err.h"
#include "net/base/str.h"

#define IMAGE_DIGEST_SIZE 65             /* 64 hex digits and a NUL */
#define IMAGE_INDEXES 4                  /* maximum nesting of indexes above a manifest */
#define IMAGE_LAYER_NAME_LEN 32          /* hex digits; 128 bits are safe and keep overlay options short */

struct image_strings {
	char **rows;
	size_t count;
};

/* An image's HEALTHCHECK. A time of 0 is not set. */
struct image_health {
	struct image_strings test;       /* "CMD" and arguments, "CMD-SHELL" and a line, or anything else for none */
	int64_t interval_ns, timeout_ns, start_ns, retries;
	bool unknown;                    /* an earlier release stored the image without it */
};

/* An image's runtime configuration. */
struct image_config {
	struct image_strings entrypoint, cmd, env;
	char *workdir, *user;            /* NULL: not set */
	char *stop_signal;               /* as in the image: "SIGQUIT" */
	bool low_port;                   /* exposes a port below 1024 */
	struct image_strings ports;      /* exposed ports: "80/tcp" */
	struct image_strings volumes;    /* VOLUME directories */
	struct image_health health;
	struct image_strings diff_ids;   /* hex digests of the uncompressed layers, lowest first */
};

/* An image that is ready to run. Its memory belongs to the arena it was created in. */
struct image {
	struct image_config config;
	struct image_strings layers;     /* directories, lowest first */
	char *program;                   /* mount point for our own executable; NULL: none */
	char *manifest;                  /* manifest digest if the store has the original blobs, else NULL */
	const char *login;               /* fingerprint of the login that pulled it (loan.h); "": none; NULL: unknown */
};

/* Normalizes a reference: "nginx" -> "docker.io/library/nginx:latest". E_INVALID. */
int image_ref_normalize(struct arena *a, struct str ref, char **out, struct err *e);
#define IMAGE_UNNAMED "docker.io/library/sha256:"        /* normalized "sha256:<digest>", for unnamed images */
/* Returns the familiar form of a reference, such as "nginx:latest". Points into ref. */
const char *image_ref_short(const char *ref);

/* ---- JSON of archives (image.c, pure) ---- */
struct image_blob {
	char digest[IMAGE_DIGEST_SIZE];  /* "" if the archive has none */
	char *path;                      /* below the archive's root */
	int64_t size;                    /* bytes; 0: unknown */
	char *type;                      /* media type; NULL: unknown */
};
struct image_manifest {
	char *type;                      /* media type; NULL: unknown */
	struct image_blob config;
	struct image_blob *layers;
	size_t layer_count;
};
/* Parses an image's config. E_MALFORMED, E_TOOBIG (LIMIT_IMAGE_LAYERS). */
int image_parse_config(struct arena *a, struct str json, struct image_config *out, struct err *e);
/* Finds the manifest for `ref` (normalized) and this platform in an OCI index. E_NOTFOUND. */
int image_parse_index(struct arena *a, struct str json, const char *ref, struct image_blob *out, struct err *e);
/* Parses an OCI or Docker schema 2 manifest. */
int image_parse_manifest(struct arena *a, struct str json, struct image_manifest *out, struct err *e);
/* Finds `ref` (normalized; "": the first image) in `docker save`'s manifest.json. E_NOTFOUND. */
int image_parse_docker(struct arena *a, struct str json, const char *ref, struct image_manifest *out, struct err *e);
/* Lists the normalized names of all images in an index.json or a manifest.json. */
int image_parse_names(struct arena *a, struct str json, struct image_strings *out, struct err *e);

/* ---- the child's result for the agent: one JSON object ---- */
void image_write(struct buf *out, const struct image *image);
int image_read(struct arena *a, struct str json, struct image *out, struct err *e);

/* ---- the built-in images (builtin.c) ---- */
/* Looks up a built-in image (normalized `ref`) and creates its layer in `store`. E_NOTFOUND. */
int image_builtin(struct arena *a, const char *store, const char *ref, struct image *out, struct err *e);

/* ---- the store (store.c) ---- */
/*
 * Creates the store if needed and locks it until the returned descriptor is closed: shared, or
 * exclusively (`alone`) for removals. Blocks, or fails with E_BUSY if `wait` is false.
 */
int image_store_enter(const char *store, bool alone, bool wait, struct err *e);
void image_store_sweep(const char *store);           /* removes leftovers of dead processes */
/*
 * Locks `ref`, so that one process at a time fetches it. Blocks. Returns an fd to close, or E_IO.
 */
int image_store_lock(const char *store, const char *ref, struct err *e);
char *image_store_layer(struct arena *a, const char *store, const char *diff_id);
/* Moves the completely unpacked layer `temp` into place. E_IO. */
int image_store_add_layer(const char *store, const char *temp, const char *layer, struct err *e);
/* Syncs unpacked layers to disk, so that they can be used after a power failure. May be slow. */
void image_store_settle(const char *store);
void image_store_settle_later(const char *store);    /* the same in a background process */
/* Removes an entry of "layers" or "blobs" atomically: a crash leaves no partial one. */
int image_store_drop(const char *store, const char *what, const char *name, struct err *e);

/* Original documents and layers by digest, for pushing and saving. Readers verify the digest. */
char *image_store_blob(const char *store, const char *digest);   /* heap: the blob's path */
/* Stores a file as a blob. ours: no other process writes to it, so it need not be copied. */
int image_store_keep(const char *store, const char *path, const char *digest, bool ours, struct err *e);
int image_store_keep_text(const char *store, struct str text, char out_digest[IMAGE_DIGEST_SIZE], struct err *e);
/* Reads and verifies a stored document. E_NOTFOUND, E_CORRUPT. */
int image_store_document(struct arena *a, const char *store, const char *digest, struct str *out, struct err *e);

/*
 * Looks up `ref`. Returns false if it is unknown, its source file has changed or a layer is
 * missing. A source is a path, or "sha256:…" for an image from a registry, which never changes.
 */
bool image_store_recall(struct arena *a, const char *store, const char *ref, struct image *out);
/* Where the stored image of this name came from; NULL: there is none. */
const char *image_store_source(struct arena *a, const char *store, const char *ref);
/* Like image_store_recall, but returns false instead of waiting for the store's lock. */
bool image_store_known(struct arena *a, const char *store, const char *ref, struct image *out);
void image_store_memorise(const char *store, const char *ref, const char *source, const struct image *image);    /* best effort */
/* Makes the image that `ref` names now stay as NAME:TAG@DIGEST when the tag moves. Best effort. */
void image_store_pin(struct arena *a, const char *store, const char *ref);

char *image_store_ref(const char *store, const char *ref);       /* heap: path of the image's record */

struct image_entry {
	char *ref, *source;
	struct image image;
	bool is_pinned;
	int64_t unix_s;                  /* when it was found or pulled */
	int64_t used_unix_s;             /* when it was last used */
};
bool image_store_find(struct arena *a, const char *store, const char *ref, struct image_entry *out);
/*
 * Resolves a name typed by a user. Returns ref, unless the store lacks it and `given` is a prefix
 * of exactly one image's id, as shown by `image ls`.
 */
char *image_store_name(struct arena *a, const char *store, const char *given, char *ref);
/* Lists the store's images in the arena, newest first. */
size_t image_store_list(struct arena *a, const char *store, struct image_entry **out);

/*
 * Protects an image's layers from removal while `path` exists, e.g. the directory of a container
 * that may be restarted. Call it while holding image_store_enter's lock. name: the container's id.
 */
int image_store_hold(const char *store, const char *name, const char *path, const struct image *image, struct err *e);

/* ---- removal (prune.c) ---- */
/* Removes an image and its unshared layers. E_NOTFOUND; E_CONFLICT: a container uses it. */
int image_store_remove(struct arena *a, const char *store, const char *ref, struct err *e);
struct image_prune {
	const char *store;
	const char *keep;                /* images to keep, one per line; may be NULL */
	bool all;                        /* remove all unused images, not only unnamed data */
	double headroom;                 /* evict LRU images until this fraction of the disk is free; 0: none */
	const char *pins;                /* digests that headroom spares, one per line; NULL: unknown */
	void (*removed)(const char *ref);    /* may be NULL */
	int64_t bytes;                   /* result: bytes freed */
};
/* E_BUSY: images are being prepared. */
int image_store_prune(struct image_prune *p, struct err *e);

/* ---- finding and unpacking: blocking, for child processes ---- */
struct pull;
struct image_place {
	const char *store;
	bool keep;                       /* also store the original documents and layers */
	const char *dir;                 /* an OCI layout or the parts of a `docker save` archive */
	bool ours;                       /* no other process writes to its files */
	struct pull *pull;               /* the pull writing dir; NULL: dir is complete */
};
/*
 * find.c: finds `ref` in the directories, layouts and archives of dirs (one per line), verifies its
 * digests and unpacks the layers that the store lacks. The E_NOTFOUND message lists the places
 * searched.
 */
int image_find(struct arena *a, const char *dirs, const struct image_place *to, const char *ref, struct image *out, char **out_source,
	       struct err *e);
/* Like image_find, but from one layout. */
int image_take(struct arena *a, const struct image_place *from, const char *ref, struct image *out, char **out_source, struct err *e);

/*
 * A store with this file keeps its layers packed, since only root can unpack every layer. Its images
 * can be pushed and saved, but not run: `layers` has the paths of their blobs.
 */
#define IMAGE_STORE_PACKED "packed"
