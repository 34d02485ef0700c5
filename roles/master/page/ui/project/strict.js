/* SPDX-License-Identifier: Apache-2.0 */
/* The page's part in strict projects; see roles/compose/release/site_check.h. */
import { call, marathon } from '../api.js';
import { rows } from '../live.js';
import { toast } from '../parts.js';
import { COMPOSE, getIfAny, servicesOf } from './model.js';

const TIMEOUT_MS = 20000;

/** A cluster with an older server refuses. @param {{ name?: unknown, group?: unknown }} address */
export const beginStrict = ({ name, group }) =>
	call('POST', `${COMPOSE}/settings`, { name, group, strict: true }).catch(
		(/** @type {Error} */ error) => toast(`${name} is not strict: ${error.message}`, 'wait'),
	);

/** Whether a site without a health check answers GET / below 500. @param {import('./model.js').Service} service */
async function answers({ id, sites = [] }) {
	const task = [...rows.tasks.values()].find((t) => t.app === id && t.state === 'TASK_RUNNING');
	if (!task || sites.length === 0) return false;
	const { app } = await marathon('GET', `apps${id}`);
	if (!app.healthChecks?.[0]?.command?.image) return false;
	const { Session } = await import('../terminal.js');
	const ignore = () => {};
	const session = new Session(task, ignore, ignore);
	const timer = setTimeout(() => session.close(), TIMEOUT_MS);
	const port = String(app.container.portMappings[0].containerPort);
	return (
		(await session.runTool('front-page', port, sites[0]).finally(() => clearTimeout(timer))) === 0
	);
}

/** A site that cannot be asked keeps the check that it has. @param {Record<string, unknown>} request */
export async function withAnswering(request) {
	const id = `/${request.group ?? ''}/${request.name}`.replace(/\/+/g, '/').replaceAll('_', '-');
	const sites = servicesOf(id).filter((service) => service.service && service.sites?.length);
	if (
		request.restore ||
		sites.length === 0 ||
		!(await getIfAny(`${COMPOSE}/projects${id}`))?.strict
	)
		return request;
	const results = await Promise.all(sites.map((site) => answers(site).catch(() => false)));
	const good = sites.filter((_, i) => results[i]);
	return { ...request, answering: Object.fromEntries(good.map((site) => [site.service, true])) };
}
