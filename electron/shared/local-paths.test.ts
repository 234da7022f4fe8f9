import { expect, it } from 'vitest';
import { isLocalPath, joinLocalPath } from './local-paths.ts';

it('tells paths of each system from the other places of a backup', () => {
  const here = ['/srv/a', 'C:\\Users\\a', 'c:\\a', 'D:/a', '\\\\server\\share\\a'];
  const elsewhere = ['db1:/srv/a', 'c:/srv/a', 'https://s3.example.com/a', 'orders.backup'];
  expect([...here, ...elsewhere].filter(isLocalPath)).toEqual(here);
});

it.each([
  ['/', '/a'],
  ['/srv\\', '/srv\\/a'],
  ['C:\\', 'C:\\a'],
  ['C:\\My files', 'C:\\My files\\a'],
])('names a file in %s', (folder, path) => expect(joinLocalPath(folder, 'a')).toBe(path));
