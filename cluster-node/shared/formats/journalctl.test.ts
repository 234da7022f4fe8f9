import { expect, it } from 'vitest';
import { parseJournalRecord } from './journalctl.ts';

const place = { __CURSOR: 's=1;i=2', __REALTIME_TIMESTAMP: '1800000000123456' };
const read = (fields: object) => parseJournalRecord(JSON.stringify({ ...place, PRIORITY: '4', ...fields }));

it('a journalctl record is parsed into position, time, level, line and identifier', () => {
  expect(read({ MESSAGE: 'it is hot', SYSLOG_IDENTIFIER: 'kernel' })).toEqual({
    position: 's=1;i=2',
    atUnixMs: 1_800_000_000_123,
    level: 40,
    line: 'it is hot',
    identifier: 'kernel',
  });
});

it('journalctl fields that are binary, repeated or too long are still parsed', () => {
  const bytes = [...Buffer.from('\u001b[1mé')];
  expect(read({ MESSAGE: bytes, SYSLOG_IDENTIFIER: bytes })).toMatchObject({
    line: '\u001b[1mé',
    identifier: '\u001b[1mé',
  });
  const twice = ['one', [116, 119, 111]];
  expect(read({ MESSAGE: twice, SYSLOG_IDENTIFIER: twice })).toMatchObject({ line: 'one two', identifier: 'one two' });
  expect(read({ PRIORITY: ['4', '5'] })).toMatchObject({ level: 40 });
  expect(read({ MESSAGE: null, SYSLOG_IDENTIFIER: null })).toMatchObject({
    line: '(a line too long to be shown)',
    identifier: null,
  });
});

it('an unexpected journalctl record is shown as raw text', () => {
  const record = { ...place, PRIORITY: 'hot', MESSAGE: 'it is' };
  const text = JSON.stringify(record);
  expect(parseJournalRecord(text)).toEqual({
    position: 's=1;i=2',
    atUnixMs: null,
    level: null,
    line: text,
    identifier: null,
  });
});
