// SPDX-License-Identifier: Apache-2.0
const app = require('express')();
app.set('trust proxy', 'uniquelocal');
app.use((req, res) => res.send(`express ${req.ip} ${req.protocol} ${req.hostname}\n`));
app.listen(8000);
