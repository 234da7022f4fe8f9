import { QueryClientProvider } from '@tanstack/react-query';
import { renderToStaticMarkup } from 'react-dom/server';
import { afterEach, expect, it } from 'vitest';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { queryClient } from '../../../state/calls.ts';
import { setPerson } from '../../../state/person.ts';
import { BackupScheduleCard } from './schedule-card.tsx';

afterEach(() => setPerson(null));

it.each([
  ['viewer', 3_600_000, []],
  ['operator', 3_600_000, ['Back up now…']],
  ['operator', null, []],
] as const)('a %s sees, at a backup interval of %s ms, the backup buttons %j', async (role, everyMs, buttons) => {
  await setPerson({ name: 'ann', role });
  const backups = { inEffect: [{ everyMs, nodes: ['node-1'] }] };
  const markup = renderToStaticMarkup(
    <QueryClientProvider client={queryClient}>
      <BackupScheduleCard cluster={{ clusterId: 'c-1', backups } as unknown as ClusterView} />
    </QueryClientProvider>,
  );
  expect(Array.from(markup.matchAll(/([^>]*)<\/button>/g), ([, label]) => label)).toEqual(buttons);
});
