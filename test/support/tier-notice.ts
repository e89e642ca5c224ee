const NOTICE = `
\`npm test\` has the rules, and each guarantee once, on Temporal and SQLite.
\`npm run test:all\` adds the files *.all.test.ts: commands, pages, the API, providers, notifications,
slow property tests and further cases of the workflows. It also repeats the tests of the database on PostgreSQL.
`;

/** Ends the output of `npm test` with what it leaves out. */
export function setup(): () => void {
  return () => void process.stdout.write(NOTICE);
}
