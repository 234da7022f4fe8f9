import { expect, it } from 'vitest';
import { isLocalPath, joinLocalPath } from './local-paths.ts';

it('POSIX and Windows paths count as local, but host:path, URLs and bare names do not', () => {
  const here = ['/srv/a', 'C:\\Users\\a', 'c:\\a', 'D:/a', '\\\\server\\share\\a'];
  const elsewhere = ['db1:/srv/a', 'c:/srv/a', 'https://s3.example.com/a', 'orders.backup'];
  expect([...here, ...elsewhere].filter(isLocalPath)).toEqual(here);
});

it.each([
  ['/', '/a'],
  ['/srv\\', '/srv\\/a'],
  ['C:\\', 'C:\\a'],
  ['C:\\My files', 'C:\\My files\\a'],
])('a file name is joined to %s with its separator', (folder, path) => expect(joinLocalPath(folder, 'a')).toBe(path));
