/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The master's metrics, under Mesos' names. Counters are incremented where the event happens;
 * publish_metrics sets the gauges.
 */
#pragma once

#include "net/base/metrics.h"

#define MASTER_METRICS(X) \
	/* type    name                                            field                     unit         meaning */ \
	X(GAUGE,   "master/elected",                               elected,                  "bool",      "1 while this master leads") \
	X(GAUGE,   "master/uptime_secs",                           uptime_secs,              "seconds",   "since this process started") \
	X(GAUGE,   "master/cpus_total",                            cpus_total,               "cpus",      "of all active agents") \
	X(GAUGE,   "master/cpus_used",                             cpus_used,                "cpus",      "allocated to tasks and executors") \
	X(GAUGE,   "master/cpus_percent",                          cpus_percent,             "fraction",  "used / total, 0 to 1") \
	X(GAUGE,   "master/mem_total",                             mem_total,                "MB",        "of all active agents") \
	X(GAUGE,   "master/mem_used",                              mem_used,                 "MB",        "allocated to tasks and executors") \
	X(GAUGE,   "master/mem_percent",                           mem_percent,              "fraction",  "used / total, 0 to 1") \
	X(GAUGE,   "master/disk_total",                            disk_total,               "MB",        "of all active agents") \
	X(GAUGE,   "master/disk_used",                             disk_used,                "MB",        "allocated to tasks and executors") \
	X(GAUGE,   "master/disk_percent",                          disk_percent,             "fraction",  "used / total, 0 to 1") \
	X(GAUGE,   "master/gpus_total",                            gpus_total,               "gpus",      "of all active agents") \
	X(GAUGE,   "master/gpus_used",                             gpus_used,                "gpus",      "allocated to tasks and executors") \
	X(GAUGE,   "master/gpus_percent",                          gpus_percent,             "fraction",  "used / total, 0 to 1") \
	X(GAUGE,   "master/cpus_revocable_total",                  cpus_revocable_total,     "cpus",      "revocable, of all active agents") \
	X(GAUGE,   "master/cpus_revocable_used",                   cpus_revocable_used,      "cpus",      "revocable, allocated to tasks and executors") \
	X(GAUGE,   "master/cpus_revocable_percent",                cpus_revocable_percent,   "fraction",  "used / total, 0 to 1") \
	X(GAUGE,   "master/mem_revocable_total",                   mem_revocable_total,      "MB",        "revocable, of all active agents") \
	X(GAUGE,   "master/mem_revocable_used",                    mem_revocable_used,       "MB",        "revocable, allocated to tasks and executors") \
	X(GAUGE,   "master/mem_revocable_percent",                 mem_revocable_percent,    "fraction",  "used / total, 0 to 1") \
	X(GAUGE,   "master/disk_revocable_total",                  disk_revocable_total,     "MB",        "revocable, of all active agents") \
	X(GAUGE,   "master/disk_revocable_used",                   disk_revocable_used,      "MB",        "revocable, allocated to tasks and executors") \
	X(GAUGE,   "master/disk_revocable_percent",                disk_revocable_percent,   "fraction",  "used / total, 0 to 1") \
	X(GAUGE,   "master/gpus_revocable_total",                  gpus_revocable_total,     "gpus",      "revocable, of all active agents") \
	X(GAUGE,   "master/gpus_revocable_used",                   gpus_revocable_used,      "gpus",      "revocable, allocated to tasks and executors") \
	X(GAUGE,   "master/gpus_revocable_percent",                gpus_revocable_percent,   "fraction",  "used / total, 0 to 1") \
	X(GAUGE,   "master/slaves_active",                         slaves_active,            "agents",    "connected and offered") \
	X(GAUGE,   "master/slaves_inactive",                       slaves_inactive,          "agents",    "registered but not offered") \
	X(GAUGE,   "master/slaves_connected",                      slaves_connected,         "agents",    "with a connection") \
	X(GAUGE,   "master/slaves_disconnected",                   slaves_disconnected,      "agents",    "registered, without a connection") \
	X(COUNTER, "master/slaves_lost",                           slaves_lost,              "agents",    "whose machines stopped answering") \
	X(GAUGE,   "master/slaves_unreachable",                    slaves_unreachable,       "agents",    "currently marked unreachable") \
	X(COUNTER, "master/slave_registrations",                   slave_registrations,      "agents",    "registered for the first time") \
	X(COUNTER, "master/slave_reregistrations",                 slave_reregistrations,    "agents",    "came back") \
	X(COUNTER, "master/slave_removals",                        slave_removals,           "agents",    "removed for any reason") \
	X(COUNTER, "master/slave_removals/reason_registered",      slave_removals_registered, "agents",   "replaced by a new agent at the same address") \
	X(COUNTER, "master/slave_removals/reason_unregistered",    slave_removals_unregistered, "agents", "removed because they unregistered") \
	X(COUNTER, "master/slave_removals/reason_unhealthy",       slave_removals_unhealthy, "agents",    "removed because they missed pings") \
	X(COUNTER, "master/slave_unreachable_scheduled",           slave_unreachable_scheduled, "agents", "about to be marked unreachable") \
	X(COUNTER, "master/slave_unreachable_completed",           slave_unreachable_completed, "agents", "marked unreachable") \
	X(COUNTER, "master/slave_unreachable_canceled",            slave_unreachable_canceled, "agents",  "answered or re-registered in time") \
	X(COUNTER, "master/slave_shutdowns_scheduled",             slave_shutdowns_scheduled, "agents",   "old name of slave_unreachable_scheduled") \
	X(COUNTER, "master/slave_shutdowns_completed",             slave_shutdowns_completed, "agents",   "old name of slave_unreachable_completed") \
	X(COUNTER, "master/slave_shutdowns_canceled",              slave_shutdowns_canceled, "agents",    "old name of slave_unreachable_canceled") \
	X(COUNTER, "master/recovery_slave_removals",               recovery_slave_removals,  "agents",    "did not re-register after a leader change") \
	X(GAUGE,   "master/frameworks_active",                     frameworks_active,        "frameworks", "connected and receiving offers") \
	X(GAUGE,   "master/frameworks_inactive",                   frameworks_inactive,      "frameworks", "known but not receiving offers") \
	X(GAUGE,   "master/frameworks_connected",                  frameworks_connected,     "frameworks", "with a session") \
	X(GAUGE,   "master/frameworks_disconnected",               frameworks_disconnected,  "frameworks", "without a session") \
	X(GAUGE,   "master/outstanding_offers",                    outstanding_offers,       "offers",    "neither accepted nor declined nor rescinded") \
	X(GAUGE,   "master/tasks_staging",                         tasks_staging,            "tasks",     "in TASK_STAGING") \
	X(GAUGE,   "master/tasks_starting",                        tasks_starting,           "tasks",     "in TASK_STARTING") \
	X(GAUGE,   "master/tasks_running",                         tasks_running,            "tasks",     "in TASK_RUNNING") \
	X(GAUGE,   "master/tasks_killing",                         tasks_killing,            "tasks",     "in TASK_KILLING") \
	X(GAUGE,   "master/tasks_unreachable",                     tasks_unreachable,        "tasks",     "in TASK_UNREACHABLE") \
	X(COUNTER, "master/tasks_finished",                        tasks_finished,           "tasks",     "ended in TASK_FINISHED") \
	X(COUNTER, "master/tasks_failed",                          tasks_failed,             "tasks",     "ended in TASK_FAILED") \
	X(COUNTER, "master/tasks_killed",                          tasks_killed,             "tasks",     "ended in TASK_KILLED") \
	X(COUNTER, "master/tasks_lost",                            tasks_lost,               "tasks",     "ended in TASK_LOST") \
	X(COUNTER, "master/tasks_error",                           tasks_error,              "tasks",     "ended in TASK_ERROR") \
	X(COUNTER, "master/tasks_dropped",                         tasks_dropped,            "tasks",     "ended in TASK_DROPPED") \
	X(COUNTER, "master/tasks_gone",                            tasks_gone,               "tasks",     "ended in TASK_GONE") \
	X(COUNTER, "master/tasks_gone_by_operator",                tasks_gone_by_operator,   "tasks",     "ended in TASK_GONE_BY_OPERATOR") \
	X(COUNTER, "master/dropped_messages",                      dropped_messages,         "messages",  "undecodable, or from unknown agents") \
	X(COUNTER, "master/messages_register_slave",               messages_register_slave,  "messages",  "from agents without an id") \
	X(COUNTER, "master/messages_reregister_slave",             messages_reregister_slave, "messages", "from agents with an id") \
	X(COUNTER, "master/messages_status_update",                messages_status_update,   "messages",  "from agents") \
	X(COUNTER, "master/valid_status_updates",                  valid_status_updates,     "messages",  "of known frameworks") \
	X(COUNTER, "master/invalid_status_updates",                invalid_status_updates,   "messages",  "of unknown frameworks, or not decodable") \
	X(COUNTER, "master/messages_status_update_acknowledgement", messages_acknowledge,    "calls",     "ACKNOWLEDGE") \
	X(COUNTER, "master/valid_status_update_acknowledgements",  valid_acknowledgements,   "calls",     "ACKNOWLEDGE passed on") \
	X(COUNTER, "master/invalid_status_update_acknowledgements", invalid_acknowledgements, "calls",    "ACKNOWLEDGE for disconnected agents") \
	X(COUNTER, "master/messages_register_framework",           messages_register_framework, "calls",  "SUBSCRIBE without an id") \
	X(COUNTER, "master/messages_reregister_framework",         messages_reregister_framework, "calls", "SUBSCRIBE with an id") \
	X(COUNTER, "master/messages_unregister_framework",         messages_teardown,        "calls",     "TEARDOWN") \
	X(COUNTER, "master/messages_launch_tasks",                 messages_accept,          "calls",     "ACCEPT") \
	X(COUNTER, "master/messages_decline_offers",               messages_decline,         "calls",     "DECLINE, or ACCEPT without tasks") \
	X(COUNTER, "master/messages_revive_offers",                messages_revive,          "calls",     "REVIVE") \
	X(COUNTER, "master/messages_suppress_offers",              messages_suppress,        "calls",     "SUPPRESS") \
	X(COUNTER, "master/messages_kill_task",                    messages_kill,            "calls",     "KILL") \
	X(COUNTER, "master/messages_reconcile_tasks",              messages_reconcile,       "calls",     "RECONCILE") \
	X(COUNTER, "master/messages_resource_request",             messages_request,         "calls",     "REQUEST") \
	X(COUNTER, "master/messages_framework_to_executor",        messages_message,         "calls",     "MESSAGE") \
	X(COUNTER, "master/valid_framework_to_executor_messages",  valid_messages,           "calls",     "MESSAGE passed on") \
	X(COUNTER, "master/invalid_framework_to_executor_messages", invalid_messages,        "calls",     "MESSAGE for disconnected agents") \
	X(COUNTER, "master/messages_authenticate",                 messages_authenticate,    "messages",  "authentication attempts of drivers") \
	X(COUNTER, "master/messages_deactivate_framework",         messages_deactivate,      "messages",  "from aborted drivers") \
	X(COUNTER, "master/messages_executor_to_framework",        messages_from_executors,  "messages",  "from executors to their framework") \
	X(COUNTER, "master/valid_executor_to_framework_messages",  valid_from_executors,     "messages",  "passed on") \
	X(COUNTER, "master/invalid_executor_to_framework_messages", invalid_from_executors,  "messages",  "to unknown frameworks, or not decodable") \
	X(COUNTER, "master/messages_operation_status_update",      messages_operation_status, "messages", "from agents") \
	X(COUNTER, "master/valid_operation_status_updates",        valid_operation_statuses, "messages",  "decoded successfully") \
	X(COUNTER, "master/invalid_operation_status_updates",      invalid_operation_statuses, "messages", "not decodable") \
	X(COUNTER, "master/messages_operation_status_update_acknowledgement", messages_operation_acknowledge, "calls", "ACKNOWLEDGE_OPERATION_STATUS") \
	X(COUNTER, "master/valid_operation_status_update_acknowledgements", valid_operation_acknowledgements, "calls", "… passed on") \
	X(COUNTER, "master/invalid_operation_status_update_acknowledgements", invalid_operation_acknowledgements, "calls", "… for unknown operations or disconnected agents") \
	X(COUNTER, "master/messages_reconcile_operations",         messages_reconcile_operations, "calls", "RECONCILE_OPERATIONS") \
	X(COUNTER, "master/messages_unregister_slave",             messages_unregister_slave, "messages", "from agents that unregister") \
	X(COUNTER, "master/messages_update_slave",                 messages_update_slave,    "messages",  "from agents whose resources changed") \
	X(COUNTER, "master/messages_exited_executor",              messages_exited_executor, "messages",  "from agents whose executors ended") \
	X(GAUGE,   "master/operator_event_stream_subscribers",     operator_followers,       "clients",   "subscribed to the events of /api/v1") \
	X(COUNTER, "master/http_cache_hits",                       http_cache_hits,          "requests",  "for /state and similar documents, served from the cache") \
	X(GAUGE,   "master/event_queue_dispatches",                queued_dispatches,        "changes",   "waiting for the store") \
	X(GAUGE,   "master/event_queue_http_requests",             queued_http_requests,     "calls",     "queued, from HTTP schedulers") \
	X(GAUGE,   "master/event_queue_messages",                  queued_messages,          "calls",     "queued, from schedulers with a driver") \
	X(GAUGE,   "registrar/queued_operations",                  queued_changes,           "changes",   "waiting for the store") \
	X(GAUGE,   "registrar/registry_size_bytes",                registry_bytes,           "bytes",     "of the replicated state") \
	X(GAUGE,   "registrar/tasks_read_ahead",                   tasks_read_ahead, "tasks", "that a follower has ready for its election") \
	X(GAUGE,   "registrar/log/recovered",                      log_recovered,            "",          "1 once this master has the replicated state") \
	X(GAUGE,   "registrar/log/ensemble_size",                  ensemble_size,            "masters",   "that vote on changes of the replicated state") \
	X(GAUGE,   "allocator/mesos/event_queue_dispatches",       allocator_queue,          "events",    "always 0: the allocator runs in the turn in which something changed") \
	X(GAUGE,   "allocator/mesos/resources/cpus/total",         allocator_cpus,           "cpus",      "of all agents") \
	X(GAUGE,   "allocator/mesos/resources/cpus/offered_or_allocated", allocator_cpus_held, "cpus",    "offered or in use") \
	X(GAUGE,   "allocator/mesos/resources/mem/total",          allocator_mem,            "MB",        "of all agents") \
	X(GAUGE,   "allocator/mesos/resources/mem/offered_or_allocated", allocator_mem_held, "MB",        "offered or in use") \
	X(GAUGE,   "allocator/mesos/resources/disk/total",         allocator_disk,           "MB",        "of all agents") \
	X(GAUGE,   "allocator/mesos/resources/disk/offered_or_allocated", allocator_disk_held, "MB",      "offered or in use") \
	X(GAUGE,   "allocator/mesos/resources/gpus/total",         allocator_gpus,           "gpus",      "of all agents") \
	X(GAUGE,   "allocator/mesos/resources/gpus/offered_or_allocated", allocator_gpus_held, "gpus",    "offered or in use") \
	X(COUNTER, "allocator/mesos/allocation_runs",              allocation_runs,          "runs",      "of the allocator") \
	X(GAUGE,   "allocator/mesos/offer_filters",                offer_filters,            "filters",   "currently active")

struct master_metrics { MASTER_METRICS(METRIC_FIELD) };
extern const struct metric master_metric_rows[];
extern const size_t master_metric_count;
