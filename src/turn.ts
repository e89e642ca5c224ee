// `mandate/turn`, for projects that have installed all of Mandate.
export * from '../packages/tools/turn/index.ts';
