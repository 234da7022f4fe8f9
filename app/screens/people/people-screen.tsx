/** The people who may use this console, for admins. */
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { PersonView } from '../../../electron/contract/state/people.ts';
import { engineCalls } from '../../state/calls.ts';
import { teamMember } from '../../state/person.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { Table } from '../../ui/table.tsx';
import { formatDateTime } from '../../words/format.ts';
import { AddPersonDialog, NewLinkDialog, RemovePersonDialog, SetRoleDialog } from './people-dialogs.tsx';

/** The engine does not announce sign-ins. */
const REFRESH_MS = 5000;

type Asked = { dialog: 'add'; person?: PersonView } | { dialog: 'link' | 'role' | 'remove'; person: PersonView };

export default function PeopleScreen() {
  const [asked, ask] = useState<Asked | null>(null);
  const { data: people, error } = useQuery(engineCalls.people.list.queryOptions({ refetchInterval: REFRESH_MS }));
  const onClose = () => ask(null);
  return (
    <div className="grid grid-cols-[minmax(0,1fr)] content-start gap-4 px-5 pt-4 pb-8">
      <header className="flex items-center gap-2">
        <h1 className="mr-auto text-xl font-semibold">People</h1>
        <Button needs="people.add" variant="primary" onClick={() => ask({ dialog: 'add' })}>
          Add a person…
        </Button>
      </header>
      <FailureNote failure={error} />
      {people === undefined && error === null && (
        <BusyIndicator className="justify-center py-10">Loading the people…</BusyIndicator>
      )}
      {people?.length === 0 && (
        <p className="py-10 text-center text-dim">Nobody else can use this console. Add a person to share it.</p>
      )}
      {people !== undefined && people.length > 0 && <PeopleTable people={people} onAsk={ask} />}
      {asked?.dialog === 'add' && <AddPersonDialog person={asked.person} onClose={onClose} />}
      {asked?.dialog === 'link' && <NewLinkDialog person={asked.person} onClose={onClose} />}
      {asked?.dialog === 'role' && <SetRoleDialog person={asked.person} onClose={onClose} />}
      {asked?.dialog === 'remove' && <RemovePersonDialog person={asked.person} onClose={onClose} />}
    </div>
  );
}

function PeopleTable({ people, onAsk }: { people: readonly PersonView[]; onAsk: (asked: Asked) => void }) {
  const renderActions = (person: PersonView) => {
    const opens = (label: string, dialog: Asked['dialog']) => (
      <Button
        needsEngine
        size="sm"
        variant={dialog === 'remove' ? 'danger' : 'plain'}
        onClick={() => onAsk({ dialog, person })}
      >
        {label}…
      </Button>
    );
    // Only a person on the list has links, and a role of their own.
    return (
      <>
        {person.isFromGroup && opens('Add to the list', 'add')}
        {!person.isFromGroup && opens('New link', 'link')}
        {!person.isFromGroup && opens('Set the role', 'role')}
        {opens('Remove', 'remove')}
      </>
    );
  };
  return (
    <section aria-label="List of people" className="surface px-3.5 py-2">
      <Table
        className="name"
        rows={people}
        columns={columns}
        classes={{ name: 'font-medium [overflow-wrap:anywhere]' }}
        keyOf={({ name }) => name}
        renderActions={renderActions}
      />
    </section>
  );
}

const withNote = (text: string, note: string | false) => (
  <>
    {text} {note && <span className="font-normal whitespace-nowrap text-dim">({note})</span>}
  </>
);

const columns: Record<string, (person: PersonView) => ReactNode> = {
  name: ({ name }) => withNote(name, name === teamMember()?.name && 'you'),
  role: ({ role, isFromGroup }) => withNote(role, isFromGroup && 'from a group'),
  'signed in': ({ sessions }) => (sessions === 0 ? 'no' : `in ${pluralizeWithCommas(sessions, 'browser')}`),
  'last seen': ({ connections, lastSeenAtUnixMs }) =>
    connections > 0 ? 'now' : lastSeenAtUnixMs === null ? '–' : formatDateTime(lastSeenAtUnixMs),
  'unused links': ({ unusedLinks }) => unusedLinks || '–',
};
