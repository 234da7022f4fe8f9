/** Before a test file is loaded: waits for its turn (turns.ts), which lasts until the worker ends. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, inject } from 'vitest';
import { needsTurn } from './turns.ts';

if (needsTurn(expect.getState().testPath ?? '')) {
  const turn = connect(inject('turnsPort'), '127.0.0.1');
  await once(turn, 'data');
  turn.unref();
}
