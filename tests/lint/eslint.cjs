// SPDX-License-Identifier: Apache-2.0
const { browser, node } = require('globals');

module.exports = [
	require('@eslint/js').configs.recommended,
	{ languageOptions: { globals: browser } },
	{ files: ['tests/**'], languageOptions: { globals: node } },
];
