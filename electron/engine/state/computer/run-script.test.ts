import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { onBehalfOf } from './caller.ts';
import { runLocalScript } from './run-script.ts';

it('a local script gets the environment of its caller, even if the caller has disconnected', async () => {
  const caller = { isConsole: false, canAnswer: false, environment: { PGHOST: 'copy' } };
  const options = { folder: tmpdir(), signal: new AbortController().signal, maxLength: 100 };
  expect((await onBehalfOf(caller, () => runLocalScript('echo $PGHOST', options))).stdout).toBe('copy\n');
});
