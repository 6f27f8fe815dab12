'use strict';
// connect-redis can only be imported, and import does not look in NODE_PATH: so its file is named.

const path = require('node:path');

const folder = path.join(process.env.NODE_PATH, 'connect-redis');
module.exports = require(path.join(folder, require(path.join(folder, 'package.json')).exports['.'].import));
