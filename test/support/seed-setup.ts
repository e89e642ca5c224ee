import { configureGlobal } from 'fast-check';

const given = process.env['TEST_SEED'] ?? '40417';
if (!/^-?\d+$/.test(given)) throw new Error(`TEST_SEED is "${given}", but must be a whole number.`);

// With one seed, a property fails because of a change, and never by chance.
configureGlobal({ seed: Number(given) });
