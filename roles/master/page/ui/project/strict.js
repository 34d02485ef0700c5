/* SPDX-License-Identifier: Apache-2.0 */
/* The projects that the page creates are strict. */
import { call } from '../api.js';
import { toast } from '../parts.js';
import { COMPOSE } from './model.js';

/** @param {{ name?: unknown, group?: unknown }} address */
export const beginStrict = ({ name, group }) =>
	call('POST', `${COMPOSE}/settings`, { name, group, strict: true }).catch(
		(/** @type {Error} */ error) => toast(`${name} is not strict: ${error.message}`, 'wait'),
	);
