import { expect, test } from 'vitest';
import { lastErrorLines, lastErrorSchema, systemErrorLineOf, toErrorLine, withLastErrors } from './last-error.ts';

test('an error text with line breaks and control characters is shown as one line', () => {
  expect(lastErrorSchema.parse(' EIO:\n\ti/o\u001b error\u202e ')).toBe('EIO: i/o error');
});

test('a long error text is truncated at a word boundary, so that no half of an IP address remains', () => {
  const line = toErrorLine(`${'a '.repeat(146)}10.20.30.40`);
  expect([line.length, line.slice(-5), toErrorLine(line)]).toEqual([293, 'a a …', line]);
  expect(toErrorLine('x'.repeat(5000))).toHaveLength(300);
});

test("the list of the nodes' last errors shows nodes with the same error on one line", () => {
  const at = (node: string, text: string) => [{ nodes: [node], text }];
  expect(lastErrorLines(withLastErrors(at('a', 'EIO'), [{ nodes: [], text: 'EPERM' }], at('b', 'EIO')))).toEqual([
    'Last error of a and b: EIO',
    'Last error: EPERM',
  ]);
});

test("a list of the nodes' last errors that is too long keeps the first ones and the last", () => {
  const errors = ['1', '2', '3', '4', '5', '6'].map((text) => ({ nodes: [], text }));
  expect(withLastErrors(errors).lastErrors?.map(({ text }) => text)).toEqual(['1', '2', '3', '6']);
});

test("the list of a node's last errors omits a bare signal name if it also has that signal with its fatal message", () => {
  const errors = ['SIGTRAP', 'SIGTRAP: Check failed'].map((text) => ({ nodes: ['a'], text }));
  expect(withLastErrors(errors).lastErrors).toEqual(errors.slice(1));
});

test("a node's last-error line quotes a system call's error with its path, and is absent for any other kind of error", () => {
  const failed = (message: string, more = {}) => Object.assign(new Error(message), { code: 'EIO', ...more });
  const errors = [
    new Error('the log failed', { cause: failed('EIO: i/o error, write') }),
    failed("EIO: i/o error, open '/data/wal'", { path: '/data/wal' }),
    new SyntaxError('"a value" is not valid JSON'),
  ];
  expect(errors.map((error) => systemErrorLineOf(error, '/data'))).toEqual([
    'EIO: i/o error, write (/data)',
    "EIO: i/o error, open '/data/wal'",
    undefined,
  ]);
});
