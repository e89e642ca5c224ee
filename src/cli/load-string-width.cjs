'use strict';
// Loading the library takes about 35 ms, and most output doesn't need it. Unlike `import`, a `require` can wait until it
// does, and the build still bundles it.
exports.loadStringWidth = () => require('string-width').default;
