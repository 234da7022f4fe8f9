import { expect, it } from 'vitest';
import { fuzzySearch } from './search.ts';

const entries = [
  { id: 'fleet', title: 'Fleet', about: 'go to' },
  { id: 'restart-2', title: 'Restart node-2', about: 'orders-eu' },
  { id: 'restart-12', title: 'Restart node-12', about: 'orders-eu' },
  { id: 'heal', title: 'Heal everything', about: 'orders-eu' },
  { id: 'journal', title: 'orders-eu journal', about: 'cluster', alias: 'logs messages' },
];
const found = (query: string, recent: readonly string[] = []) =>
  fuzzySearch(entries, { query, recent, limit: 10 }).map(({ id }) => id);

it("the command palette's search matches parts of words in any order, and ranks whole words first", () => {
  expect(found('node-2')).toEqual(['restart-2']);
  expect(found('2 rest')).toEqual(['restart-2', 'restart-12']);
  expect(found('heal orders')).toEqual(['heal']);
});

it("the command palette's search matches initials, but not scattered letters", () => {
  expect(found('rn2')).toEqual(['restart-2']);
  expect(found('he')).toEqual(['heal']);
  expect(found('tea')).toEqual([]);
});

it("the command palette's search matches an entry's aliases", () => {
  expect(found('logs')).toEqual(['journal']);
  expect(found('orders mess')).toEqual(['journal']);
});

it("the command palette's search allows one typing error if nothing else matches", () => {
  for (const slip of ['jurnal', 'journla', 'joyrnal', 'jouurnal'])
    expect([slip, found(slip)]).toEqual([slip, ['journal']]);
  expect(found('restrat node-2')).toEqual(['restart-2']);
  expect(found('jornl')).toEqual([]);
  expect(found('hea')).toEqual(['heal']);
});

it("the command palette's search ranks recently used entries first, newest first, unless another matches better", () => {
  expect(found('', ['heal', 'restart-2'])).toEqual(['heal', 'restart-2', 'fleet', 'restart-12', 'journal']);
  expect(found('restart', ['restart-12'])).toEqual(['restart-12', 'restart-2']);
  expect(found('node-2', ['restart-12'])).toEqual(['restart-2']);
});
