import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { APP_ID } from './origin.ts';

it("the desktop application's ID matches the appId in electron-builder.yml", () => {
  expect(parse(readFileSync(new URL('../../electron-builder.yml', import.meta.url), 'utf8'))).toMatchObject({
    appId: APP_ID,
  });
});
