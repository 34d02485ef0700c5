/* SPDX-License-Identifier: Apache-2.0 */
/* What every module uses: preact with htm, and how numbers, times and sizes are written. */
import { h, render, Fragment } from './preact.js';
import { useState, useEffect, useLayoutEffect, useMemo, useRef, useCallback, useErrorBoundary } from './hooks.js';
import htm from './htm.js';

export { render, Fragment, useState, useEffect, useLayoutEffect, useMemo, useRef, useCallback, useErrorBoundary };
export const html = htm.bind(h);

const collator = new Intl.Collator('en', { numeric: true });
export const byText = (a, b) => collator.compare(a, b);
export const count = (n, one, many) => n + ' ' + (n === 1 ? one : many || one + 's');
export const capital = text => text.replace(/^./, c => c.toUpperCase());
export const amount = n => n >= 100 ? Math.round(n).toString() : Number(n.toFixed(n < .01 ? 3 : 2)).toString();
export const cpus = n => amount(n) + (n === 1 ? ' CPU' : ' CPUs');
export const memory = mb => mb >= 1024 ? amount(mb / 1024) + ' GiB' : amount(mb) + ' MiB';
export const bytes = n => n >= 1048576 ? memory(n / 1048576) : n >= 1024 ? amount(n / 1024) + ' KiB' : n + ' B';
const moment = new Intl.DateTimeFormat(undefined, { year: 'numeric', month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' });
export const when = t => moment.format(new Date(t));

export function ago(ms) {
	const s = Math.max(0, (Date.now() - ms) / 1000);
	if (s < 60) return Math.floor(s) + ' s';
	if (s < 3600) return Math.floor(s / 60) + ' min';
	if (s < 86400) return Math.floor(s / 3600) + ' h';
	return Math.floor(s / 86400) + ' d';
}

/* Storage of the browser, which it may refuse. */
export const store = {
	get(key) { try { return JSON.parse(sessionStorage.getItem(key)); } catch { return null; } },
	set(key, value) { try { sessionStorage.setItem(key, JSON.stringify(value)); } catch { /* only for this time */ } },
	drop(key) { try { sessionStorage.removeItem(key); } catch { /* nothing was kept */ } },
	dropAll(prefix) { try { for (const key of Object.keys(sessionStorage)) if (key.startsWith(prefix)) this.drop(key); } catch { /* nothing was kept */ } },
};

/* Has the browser save a Blob as a download. */
export function saveFile(name, blob) {
	const href = URL.createObjectURL(blob);
	Object.assign(document.createElement('a'), { href, download: name }).click();
	setTimeout(() => URL.revokeObjectURL(href), 1000);
}
