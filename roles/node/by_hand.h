/* SPDX-License-Identifier: Apache-2.0 */
/* For a role that a person has started: keeps its address, and names the roles that are missing. */
#pragma once

#include <stdint.h>

struct node;

/* Whether neither our supervisor nor systemd has started this process. */
bool by_hand_is_started(void);
/* Without --ip, takes the role's previous --ip if the machine still has that address. */
void by_hand_recall_address(struct node *n);
void by_hand_log_address(const struct node *n);
void by_hand_ready(const struct node *n);
/* Where root's `dcos` finds the Admin Router of a master that was started by hand: "ADDRESS:PORT". */
#define BY_HAND_ROUTER "/run/dcos/router"
void by_hand_tell_router(const struct node *n, uint16_t port); /* 0: there is none */
void by_hand_end(void);
