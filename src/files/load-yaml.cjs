'use strict';
// Loading the library takes a fifth of a hook's time, and most calls don't need it. Unlike `import`, a `require` can wait
// until one does, and the build still bundles it.
exports.loadYaml = () => require('yaml');
