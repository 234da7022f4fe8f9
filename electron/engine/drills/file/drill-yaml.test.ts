import { expect, it } from 'vitest';
import { parseDrill } from './drill-file.ts';

const parse = (text: string) => parseDrill(text, 'mine.yaml');
const stepsOf = (steps: string) => parse(`name: mine\nsteps:\n${steps}`).steps.map(({ name }) => name);
const repeats = (count: number) =>
  `name: mine\nsteps: ${'[{repeat: 1, steps: '.repeat(count)}[{wait: 1 s}]${'}]'.repeat(count)}`;

it.for([
  [
    'a value',
    '- {isolate: &n node-1, for: 2 s}\n- {kill: *n, for: 2 s}',
    '- {isolate: node-1, for: 2 s}\n- {kill: node-1, for: 2 s}',
  ],
  ['a step', '- &s {wait: 1 s}\n- *s', '- wait: 1 s\n- wait: 1 s'],
  ['a list', '- {repeat: 1, steps: &l [wait: 1 s]}\n- {repeat: 1, steps: *l}', '- wait: 1 s\n- wait: 1 s'],
  ['the latest anchor', '- wait: &t 1 s\n- wait: &t 2 s\n- wait: *t', '- wait: 1 s\n- wait: 2 s\n- wait: 2 s'],
  [
    'a merged map',
    '- &s {kill: any, for: 2 s}\n- {<<: *s, for: 3 s}',
    '- {kill: any, for: 2 s}\n- {kill: any, for: 3 s}',
  ],
] as const)('in a chaos drill file, a YAML alias of %s is read as if written out', ([, aliased, written]) => {
  expect(stepsOf(aliased)).toEqual(stepsOf(written));
});

it('empty YAML documents in a chaos drill file are ignored', () => {
  expect(parse('---\n---\nname: mine\nsteps: [wait: 1 s]\n---\n# the end\n').name).toBe('mine');
});

it('a chaos drill file may write the YAML boolean true in upper case', () => {
  expect(parse('name: a\nsteps: [wait: 1 s]\nexpect: {linearizable: TRUE}').expect).toHaveLength(4);
});

it('a chaos drill file may nest 64 levels deep, and no deeper', () => {
  expect(parse(repeats(30)).steps).toHaveLength(1);
  expect(() => parse(repeats(31))).toThrow('line 2: lists and maps can be nested at most 64 levels deep');
});

const tenfold = (level: number) => `a${level + 1}: &a${level + 1} [${`*a${level}, `.repeat(10)}]`;

it.for([
  ['deep brackets', repeats(4000), 'line 2: lists and maps can be nested at most 64 levels deep'],
  [
    'deep dashes',
    `steps:\n${'- '.repeat(40_000)}x\nname: a`,
    'line 2: lists and maps can be nested at most 64 levels deep',
  ],
  ['an alias within its anchor', 'name: a\nsteps: &l [{repeat: 1, steps: *l}]', 'nested at most 64 levels deep'],
  ['a billion values', ['a0: &a0 x', ...Array.from({ length: 9 }, (_, at) => tenfold(at))].join('\n'), '100000 values'],
  ['a key twice beside a merge', 'name: a\n<<: {about: b}\nname: c', 'line 3: "name" is specified twice'],
  ['a long list', `steps: [${'0,'.repeat(60_000)}]`, 'too long for a drill file'],
  ['an alias without anchor', 'name: a\nabout: *b', 'line 2: no "&b" comes before "*b"'],
  ['two drills', 'name: a\n---\nname: b', 'line 2: a file can contain only one drill'],
  ['a map for a text', 'name: a\nabout:\n  ticket: 1\nsteps: [wait: 1 s]', 'line 2: "about" must be a string'],
  ['a map among names', 'name: a\nsteps:\n- {kill: [any, {a: b}], for: 2 s}', 'line 3: "kill" must be a string'],
  ['an unknown encoding', '# \ufffd\nname: a\nabout: \ufffd\nsteps: [wait: 1 s]', 'line 3: the text is not in UTF-8'],
] as const)('a chaos drill file with %s is refused', ([, text, message]) => expect(() => parse(text)).toThrow(message));
