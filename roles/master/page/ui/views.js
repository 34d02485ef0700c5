/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The navigation: a row is a view, its module below views/ exports `default`, a component that gets { parts, query } of the address.
 *   path  first part of the address      title, icon  as the navigation shows it
 *   section  its heading below "DC/OS views", where it is folded away      within  it has no entry, and counts as that view
 *   needs()  why the user may not see anything there, and it is left out; false: something
 */
import { mayNotDo, mayNotSeeJobs, mayNotListSecrets } from './access.js';

const may = what => () => mayNotDo(what), nodes = may('see nodes'), jobs = mayNotSeeJobs, secrets = mayNotListSecrets, packages = may('use packages');

export const views = [
	{ path: 'projects',    title: 'Projects',    icon: 'components',  load: () => import('./views/home.js') },
	{ path: 'new',         title: 'New project', within: 'projects',  load: () => import('./project/new.js') },
	{ path: 'catalog',     title: 'Catalogue',   icon: 'catalog',     load: () => import('./views/catalog.js'), needs: packages },
	{ path: 'domains',     title: 'Domains',     icon: 'link',        load: () => import('./views/domains.js') },
	{ path: 'safeguards',  title: 'Safeguards',  icon: 'check',       load: () => import('./views/safeguards.js'), needs: may('administer the cluster') },
	{ path: 'backups',     title: 'Backups',     icon: 'shield',      load: () => import('./views/backups.js'), needs: may('administer the cluster') },
	{ path: 'servers',     title: 'Servers',     icon: 'nodes',       load: () => import('./views/servers.js'), needs: nodes },
	{ path: 'alerts',      title: 'Alerts',      icon: 'bell',        load: () => import('./views/alerts.js'), needs: may('administer the cluster') },
	{ path: 'users',       title: 'Users',       icon: 'users',       load: () => import('./views/users.js'), needs: may('manage users') },

	{ path: 'dashboard',   title: 'Dashboard',   icon: 'dashboard',   section: 'Workloads', load: () => import('./views/dashboard.js') },
	{ path: 'services',    title: 'Services',    icon: 'services',    section: 'Workloads', load: () => import('./views/services.js') },
	{ path: 'jobs',        title: 'Jobs',        icon: 'jobs',        section: 'Workloads', load: () => import('./views/jobs.js'), needs: jobs },
	{ path: 'tasks',       title: 'Tasks',       icon: 'tasks',       section: 'Workloads', load: () => import('./views/tasks.js') },
	{ path: 'deployments', title: 'Deployments', icon: 'deployments', section: 'Workloads', load: () => import('./views/deployments.js') },

	{ path: 'images',      title: 'Images',      icon: 'images',      section: 'Resources', load: () => import('./views/images.js'), needs: packages },
	{ path: 'volumes',     title: 'Volumes',     icon: 'folder',      section: 'Resources', load: () => import('./views/volumes.js') },
	{ path: 'secrets',     title: 'Secrets',     icon: 'secrets',     section: 'Resources', load: () => import('./views/secrets.js'), needs: secrets },
	{ path: 'networking',  title: 'Networking',  icon: 'networks',    section: 'Resources', load: () => import('./views/networks.js'), needs: may('see networks') },

	{ path: 'nodes',       title: 'Nodes',       icon: 'nodes',       section: 'Cluster',   load: () => import('./views/nodes.js'), needs: nodes },
	{ path: 'masters',     title: 'Masters',     icon: 'masters',     section: 'Cluster',   load: () => import('./views/masters.js') },
	{ path: 'metrics',     title: 'Metrics',     icon: 'metrics',     section: 'Cluster',   load: () => import('./views/metrics.js'), needs: nodes },
	{ path: 'frameworks',  title: 'Frameworks',  icon: 'frameworks',  section: 'Cluster',   load: () => import('./views/frameworks.js'), needs: nodes },
	{ path: 'components',  title: 'Components',  icon: 'components',  section: 'Cluster',   load: () => import('./views/components.js'), needs: may('see components') },
	{ path: 'zookeeper',   title: 'ZooKeeper',   icon: 'tree',        section: 'Cluster',   load: () => import('./views/zookeeper.js'), needs: may('see ZooKeeper') },
];
