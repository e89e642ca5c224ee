import {
  ALLOW,
  APPROVE,
  ASK,
  DENY,
  finds,
  gets,
  KEY,
  LATER,
  LOW,
  runs,
  throws,
  waits,
  worded,
  type Situations,
} from './steps.ts';

const SEND_BACK = { reject: 'request changes: Pay 9' };
const SENT_BACK = 'rejected: Pay 9';

export const CORRECTION_SITUATIONS: Situations = {
  'a call is sent back, and the rules judge its correction': [
    ASK,
    waits(),
    SEND_BACK,
    gets(SENT_BACK),
    DENY,
    gets('denied', LOW),
    gets(SENT_BACK),
    ALLOW,
    runs(LOW),
    gets(SENT_BACK),
  ],
  'a later call with a key is sent back': [
    ASK,
    waits({ ...LATER, ...KEY }),
    SEND_BACK,
    ...finds(SENT_BACK),
    waits({ ...KEY, ...LOW }),
    APPROVE,
    runs({ ...KEY, ...LOW }),
  ],
  'a call is sent back although a copy may have run': [
    ALLOW,
    throws(worded('wet')),
    waits(worded('damp', LATER)),
    SEND_BACK,
    ...finds('rejected'),
  ],
  'a call is sent back although an identical one ran': [
    ALLOW,
    runs({ repeatable: 'ask' }),
    waits({ repeatable: 'ask' }),
    SEND_BACK,
    gets('rejected', { repeatable: 'ask' }),
  ],
  'a call is sent back while a later copy is open': [
    ASK,
    waits(worded('wet')),
    waits(worded('damp')),
    { ...SEND_BACK, of: 1 },
    gets('rejected', worded('wet')),
    { reject: 'a duplicate', of: 2 },
    gets(SENT_BACK, worded('wet')),
  ],
};
