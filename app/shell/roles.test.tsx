/** What the shared controls, the navigation and the palette show to each role. */
import { QueryClientProvider } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { renderToStaticMarkup } from 'react-dom/server';
import { afterEach, expect, it } from 'vitest';
import type { ChangeOffer } from '../../electron/contract/change-kinds.ts';
import type { ChangePreview } from '../../electron/contract/changes/preview.ts';
import type { ClusterView, HostView } from '../../electron/contract/model/model.ts';
import type { Role } from '../../electron/contract/model/person.ts';
import { ClusterDialogButton } from '../dialogs/cluster-dialog-button.tsx';
import { RemedyButtons } from '../dialogs/outage/remedy-buttons.tsx';
import { remedyActionsOf } from '../dialogs/remedy-actions.ts';
import { withoutForbiddenOptions } from '../dialogs/risks.ts';
import { allowedClusterTabs, needOfAlertChange } from '../route/needs.ts';
import { clusterTabs } from '../route/route.ts';
import { queryClient } from '../state/calls.ts';
import { isAllowed, setPerson } from '../state/person.ts';
import { remedyHints } from '../ui/hints.tsx';
import { paletteEntries } from './palette/entries.ts';
import { SignedIn } from './signed-in.tsx';

afterEach(() => setPerson(null));

const signIn = (role: Role) => setPerson({ name: 'ann', role });
const markupOf = (node: ReactNode) =>
  renderToStaticMarkup(<QueryClientProvider client={queryClient}>{node}</QueryClientProvider>);
const buttonsIn = (node: ReactNode) => Array.from(markupOf(node).matchAll(/([^>]*)<\/button>/g), ([, label]) => label);

const cluster = { clusterId: 'c-1', name: 'orders', nodes: [{ name: 'node-1', nodeId: 'n-1' }] } as ClusterView;

it.each([
  ['viewer', []],
  ['operator', ['restart']],
  ['admin', ['restart', 'proxy', 'rotate']],
] as const)('a %s sees the buttons of only these dialogs: %j', async (role, shown) => {
  await signIn(role);
  const buttons = (['restart', 'proxy', 'rotate'] as const).map((dialog) => (
    <ClusterDialogButton key={dialog} dialog={dialog} clusterId="c-1">
      {dialog}
    </ClusterDialogButton>
  ));
  expect(buttonsIn(buttons)).toEqual(shown);
});

it("a suggested fix that needs a higher role than the user's is shown as advice that names the role, not as a button", async () => {
  await signIn('operator');
  const kinds = ['startNode', 'replaceNode'] as const;
  const remedies = kinds.map((kind) => ({ kind, node: 'node-1', cluster: 'orders' }));
  const buttons = <RemedyButtons actions={remedyActionsOf(remedies, cluster)} />;
  expect(buttonsIn(buttons)).toEqual(['Start node-1…']);
  expect(markupOf(buttons)).toContain('“Replace node-1” needs the admin role.');
  expect(markupOf(remedyHints(remedies))).toContain('replace a node (with the admin role)');
});

it('the operator role is offered an action depending on its input: it may silence an alert but not add one, and reboot but not with a custom command', async () => {
  await signIn('operator');
  expect((['silence', 'add'] as const).map((kind) => isAllowed(needOfAlertChange(kind)))).toEqual([true, false]);
  const reboot = { kind: 'hostReboot' as const, hostIds: ['h-1'], forMs: 60_000 };
  expect([isAllowed(reboot), isAllowed({ ...reboot, command: 'true' })]).toEqual([true, false]);
});

it('the preview of an action hides from the operator role an optional risk that only an admin may accept, but shows an unavoidable risk', async () => {
  const certain = { kind: 'outage', subject: 'orders', text: '' } as const;
  const preview = { risks: [certain, { ...certain, kind: 'loss', isPossible: true }] } as ChangePreview;
  expect(withoutForbiddenOptions(preview)).toEqual(preview);
  await signIn('operator');
  expect(withoutForbiddenOptions(preview).risks).toEqual([certain]);
});

it.each([
  ['viewer', []],
  ['operator', ['Data of orders', 'Logs of db-1', 'nodeRestart', 'Restart all nodes of orders']],
  ['admin', null],
] as const)("a %s's command palette lists only what that role may do", async (role, shown) => {
  await signIn(role);
  const offers = ['nodeRestart', 'nodeKill'].map((kind) => ({ title: kind, request: { kind } }) as ChangeOffer);
  const fleet = { clusters: [cluster], hosts: [{ hostId: 'h-1', name: 'db-1' } as HostView] };
  const titles = paletteEntries(fleet, () => offers).map(({ title }) => title);
  const restricted = [
    'Data of orders',
    'Logs of db-1',
    'nodeRestart',
    'Restart all nodes of orders',
    'nodeKill',
    'Terminal on db-1',
    'Add a node to orders',
    'Add host',
    'People',
  ];
  expect(restricted.filter((title) => titles.includes(title))).toEqual(shown ?? restricted);
  expect(titles).toContain('Charts of orders');
});

it('a user with the viewer role does not see the tabs with keys, logs and access control', async () => {
  await signIn('viewer');
  expect(clusterTabs.filter((tab) => !allowedClusterTabs().includes(tab))).toEqual([
    'log',
    'journal',
    'data',
    'access',
  ]);
});

it('the console shows who is signed in, except to the owner of the installation and in the desktop application', async () => {
  expect(markupOf(<SignedIn />)).toBe('');
  await setPerson({ name: 'ops@laptop', role: 'admin', isOwner: true });
  expect(markupOf(<SignedIn />)).toBe('');
  await signIn('viewer');
  expect(markupOf(<SignedIn />)).toMatch(/ann.*viewer.*Sign out/);
});
