import assert from 'node:assert/strict';
import { total } from './cart.js';

assert.equal(total([19.99, 5.01]), 25);
assert.equal(total([4.99, 2.5]), 7.49);
