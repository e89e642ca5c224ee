// `mandate/tools`, which is `mandate-tools` for code that runs inside this package, such as the examples.
export * from '../packages/tools/index.ts';
