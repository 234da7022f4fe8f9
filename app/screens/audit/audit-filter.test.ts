import { expect, it } from 'vitest';
import { parseAuditFilter } from './audit-filter.ts';

const NOW = Date.UTC(2026, 0, 2, 14, 0);
const parse = (typed: object) =>
  parseAuditFilter({ search: '', cluster: null, result: null, who: '', from: '', to: '', ...typed }, NOW);

it("the audit log's filter accepts a person and a time range, of which either end may be missing", () => {
  expect(parse({ who: ' ann ', from: '-1h' })).toEqual({
    query: { search: '', cluster: null, result: null, who: 'ann', fromUnixMs: NOW - 3_600_000 },
  });
  expect(parse({ to: '2026-01-02 13:30 UTC' }).query).toMatchObject({ who: undefined, toUnixMs: NOW - 1_800_000 });
});

it("in the audit log's filter, an end time without a date takes the date of the start time", () => {
  const { query } = parse({ from: '2025-12-24 10:00 UTC', to: '10:30' });
  expect(query.toUnixMs).toBe(Date.UTC(2025, 11, 24, 10, 30));
});

it("the audit log's filter shows an error message for an invalid time, and for an end before the start", () => {
  expect(parse({ from: 'noonish' }).problem).toMatch(/^“From time” is ignored/);
  expect(parse({ from: '-1h', to: '-2h' }).problem).toBe('The period ends before it begins.');
});
