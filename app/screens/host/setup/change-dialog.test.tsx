import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import type { FleetSnapshot } from '../../../../electron/contract/fleet.ts';
import type { Operation } from '../../../../electron/contract/model/model.ts';
import { fleetStore } from '../../../live/fleet.ts';
import { HostChangeResult } from './change-dialog.tsx';

const operation = (operationId: string, title: string, state: Operation['state']) =>
  ({
    operationId,
    title,
    state,
    steps: [],
    failure: null,
    outcome: null,
    startedAtUnixMs: 0,
    endedAtUnixMs: 1,
  }) as const;

it("after a host's settings are changed, the dialog shows for each affected cluster whether its operation succeeded", () => {
  const operations = [operation('o-1', 'Move db1: orders', 'succeeded'), operation('o-2', 'Move db1: users', 'failed')];
  fleetStore.set({ operations } as unknown as FleetSnapshot);
  const done = { operationIds: ['o-1', 'o-2'], waiting: [] };
  const text = renderToStaticMarkup(<HostChangeResult name="db1" done={done} />).replaceAll(/<[^>]*>/g, ' ');
  expect(text).toMatch(/Move db1: orders\s+succeeded.*Move db1: users\s+failed/);
});
