import { expect, it } from 'vitest';
import { renderLines } from './lines.ts';
import { formatGrid } from './table.ts';

const table = (...given: Parameters<typeof formatGrid>) => renderLines(formatGrid(...given)).join('\n');

const checks = [
  ['disk', 'warn', 'vda: turns', 'A sync waits for the platter; a solid-state disk is several times faster.'],
  ['login', 'pass', 'as root', ''],
  ['drive', null, 'told by none', 'Try `smartctl -a /dev/vda`.'],
] as const;
const headers = ['check', 'verdict', 'found', 'next step'];

it('a table aligns its columns, and shows null as unknown', () => {
  expect(
    table(
      ['node', 'behind'],
      [
        ['node-1', 0],
        ['n', null],
      ],
    ),
  ).toBe('node    behind\nnode-1  0\nn       unknown');
});

it('a table wraps its cells in a narrow terminal', () => {
  expect(table(headers, checks, 60)).toBe(`check  verdict  found         next step
disk   warn     vda: turns    A sync waits for the platter;
                              a solid-state disk is several
                              times faster.
login  pass     as root
drive  unknown  told by none  Try \`smartctl -a /dev/vda\`.`);
});

it.each([200, 80, 60, 50])('a table fits a terminal of %i columns', (columns) => {
  for (const line of table(headers, checks, columns).split('\n')) expect(line.length).toBeLessThanOrEqual(columns);
});

it('a table that is too wide and cannot wrap its cells first narrows the gaps between columns, then moves the last column below its row', () => {
  const rows = [['orders', 3, 'orders.backup']];
  const names = ['cluster', 'revision', 'backup'];
  expect(table(names, rows, 30)).toBe('cluster revision backup\norders  3        orders.backup');
  expect(table(names, rows, 29)).toBe('cluster  revision\n  backup\norders   3\n  orders.backup');
});

it('a table does not split a word that fits on a line of its own', () => {
  const path = '/srv/data/a-folder-with-a-long-name';
  expect(table(['host', 'home'], [['db1', path]], 37)).toContain(path);
});

it.for([120, 80, 40])('a table fits a long Kubernetes key into %i columns without truncating it', (columns) => {
  const key =
    '/registry/apiextensions.k8s.io/customresourcedefinitions/clusterissuers.cert-manager.io/a-name-of-an-object-5d78c9869d';
  for (const row of [
    [key, 7, ''],
    [7, key, 8],
    [7, 8, key],
  ]) {
    const lines = table(['a', 'b', 'c'], [row], columns).split('\n');
    expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(columns);
    expect(lines.join(' ').replaceAll(/(?<= )[78](?= |$)| /g, '')).toContain(key);
  }
});

it('a table counts a wide Unicode character as two terminal columns', () => {
  expect(table(['key', 'size'], [['東京都', 1]])).toBe('key     size\n東京都  1');
  expect(table(['key', 'size'], [['東京都千代田区', 1]], 12)).toBe('key     size\n東京都  1\n千代田\n区');
});

it('a table escapes control characters in a cell, and keeps the next column aligned', () => {
  expect(table(['why', 'who'], [['a\x1b[2J\nb', 'ann']])).toBe('why          who\na\\x1b[2J\\nb  ann');
});
