/** Before a test file is loaded: waits for its turn (turns.ts), which lasts until the worker ends. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { inject, TestRunner } from 'vitest';
import { COMMITTED_COSTS, readCosts } from './costs/table.ts';
import { needsTurn } from './core-semaphore.ts';

if (needsTurn(readCosts(COMMITTED_COSTS).get(TestRunner.getCurrentSuite().file.name))) {
  const turn = connect(inject('turnsPort'), '127.0.0.1');
  await once(turn, 'data');
  turn.unref();
}
