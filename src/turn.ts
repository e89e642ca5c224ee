// `mandate/turn`, which is `mandate-tools/turn` for code that runs inside this package, such as the demo.
export * from '../packages/tools/turn/index.ts';
