import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { APP_ID } from './origin.ts';

it("has the ID that the installer gives the application's shortcut", () => {
  expect(parse(readFileSync(new URL('../../electron-builder.yml', import.meta.url), 'utf8'))).toMatchObject({
    appId: APP_ID,
  });
});
