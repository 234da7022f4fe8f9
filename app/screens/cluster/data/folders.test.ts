import { expect, it } from 'vitest';
import { keyFolderOf, parentPrefix } from './folders.ts';

it.each([
  ['', '', ''],
  ['conf', '', ''],
  ['config/', 'config/', ''],
  ['config/da', 'config/', 'config/'],
  ['config/db/', 'config/db/', 'config/'],
  ['a//', 'a//', 'a/'],
])('the key prefix "%s" is in the folder "%s", and its parent is "%s"', (prefix, folder, parent) => {
  expect(keyFolderOf(prefix, '/')).toBe(folder);
  expect(parentPrefix(prefix, '/')).toBe(parent);
  expect([keyFolderOf(prefix, null), parentPrefix(prefix, null)]).toEqual(['', '']);
});
