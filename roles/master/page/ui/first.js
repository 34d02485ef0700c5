/* SPDX-License-Identifier: Apache-2.0 */
/* The start of the page. It becomes part of index.html. */

/* Before anything is drawn: the colours chosen here earlier, else those of the system. */
try { if (localStorage.theme) document.documentElement.dataset.theme = localStorage.theme; } catch { /* no storage */ }

/* Request the files that index.html lists in its template; run the last one when the style has come. */
function loadRest() {
	const rest = document.getElementById('rest').content, style = rest.firstElementChild;
	if (!style) return;
	/* A browser gives up what it loads when an address of its machine changes, as while a cluster starts there: load the page again. */
	const onerror = () => {
		const repeated = performance.getEntriesByType('navigation')[0]?.type === 'reload';
		document.querySelector('main p').textContent =
			'Could not load the files of this page from /assets/. Trying again… If this goes on, check your connection and proxy.';
		setTimeout(() => location.reload(), repeated ? 5000 : 500);
	};
	const app = Object.assign(document.createElement('script'), { type: 'module', src: rest.lastElementChild.getAttribute('href'), onerror });
	Object.assign(style, { onload: () => document.head.append(app), onerror });
	document.head.append(rest);
}

/* Requests and modules would delay the first paint, so they wait for it. A hidden tab paints nothing. */
addEventListener('DOMContentLoaded', () => {
	const painted = list => list.getEntriesByName('first-contentful-paint').length > 0 && loadRest();
	new PerformanceObserver(painted).observe({ type: 'paint', buffered: true });
	setTimeout(loadRest, document.hidden ? 0 : 500);
});
