// `mandate/tools`, for projects that have installed all of Mandate.
export * from '../packages/tools/index.ts';
