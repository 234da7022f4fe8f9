/** The form of each change of users, roles and authentication. */
import { type ReactNode, useState } from 'react';
import { clientName } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type AccessChange,
  type AccessState,
  type AffectedCaller,
  needsPassword,
  ROOT_USER_AND_ROLE_NAME,
} from '../../../../electron/contract/keys/users.ts';
import { callerVerdictLabels } from '../../../../electron/contract/keys/user-words.ts';
import type { TableColumns } from '../../../../electron/contract/basics/table-columns.ts';
import type { TargetCluster } from '../../../dialogs/change/options.ts';
import { PreviewView } from '../../../dialogs/preview-view.tsx';
import { RequestDialog } from '../../../dialogs/request-dialog.tsx';
import { engineCalls, refreshQueries } from '../../../state/calls.ts';
import { CheckboxField } from '../../../ui/check-field.tsx';
import { cn } from '../../../ui/class-names.ts';
import { TextField } from '../../../ui/field.tsx';
import { Table } from '../../../ui/table.tsx';
import { useForm } from '../../../ui/use-form.ts';
import { formatCount } from '../../../words/format.ts';
import { NOTHING_TO_CHANGE } from '../../../words/obstacles.ts';
import { RoleChoice, usePasswordFields, usePermissionFields } from './access-fields.tsx';

/** A change before its form is filled in. */
export type AccessChangeDraft =
  | Extract<AccessChange, { kind: 'authDisable' | 'userDelete' | 'userPassword' | 'roleDelete' | 'roleRevoke' }>
  | { readonly kind: 'authEnable' | 'userAdd' | 'roleAdd' }
  | { readonly kind: 'userRoles'; readonly user: string }
  | { readonly kind: 'roleGrant'; readonly role: string };

type FormProps = Frame & { readonly state: AccessState };

export function AccessChangeDialog({ request, state, ...frame }: FormProps & { request: AccessChangeDraft }) {
  const removal = (title: string, verb: string, change: AccessChange) => (
    <PreviewedChange {...frame} {...{ title, verb, change }} isDangerous />
  );
  switch (request.kind) {
    case 'authEnable':
      return <Enable {...frame} state={state} />;
    case 'authDisable':
      return removal('Turn authentication off', 'Turn off', request);
    case 'userAdd':
      return <AddUser {...frame} state={state} />;
    case 'userRoles':
      return <ChangeRoles {...frame} state={state} user={request.user} />;
    case 'userPassword':
      return <NewPassword {...frame} user={request.user} />;
    case 'userDelete':
      return removal(`Delete the user ${request.user}`, 'Delete', request);
    case 'roleAdd':
      return <AddRole {...frame} />;
    case 'roleGrant':
      return <Grant {...frame} role={request.role} />;
    case 'roleRevoke':
      return removal(`Revoke a permission from ${request.role}`, 'Revoke', request);
    case 'roleDelete':
      return removal(`Delete the role ${request.role}`, 'Delete', request);
  }
}

function Enable({ state, ...frame }: FormProps) {
  const form = useForm({ hasPassword: false });
  const { hasPassword } = form.values;
  const [password, fields] = usePasswordFields();
  return (
    <PreviewedChange
      {...frame}
      title="Turn authentication on"
      verb="Turn on"
      change={{ kind: 'authEnable', hasPassword }}
      password={password}
    >
      {!state.users.some(({ name }) => name === ROOT_USER_AND_ROLE_NAME) && (
        <CheckboxField
          label="Set a password for the new root user"
          hint="Authentication requires a root user, so Synod creates one. If you set no password, root logs in with a certificate, which this console can issue."
          {...form.check('hasPassword')}
        />
      )}
      {hasPassword && fields}
    </PreviewedChange>
  );
}

function AddUser({ state, ...frame }: FormProps) {
  const form = useForm({ user: '', hasPassword: true, roles: [] as string[] });
  const { user, hasPassword, roles } = form.trimmed;
  const [password, fields] = usePasswordFields();
  return (
    <PreviewedChange
      {...frame}
      title="Add a user"
      verb="Add"
      change={user === '' ? null : { kind: 'userAdd', user, hasPassword, roles }}
      password={password}
    >
      <TextField label="Name" maxLength={1024} {...form.field('user')} />
      <CheckboxField
        label="Set a password"
        hint="A user without a password logs in with a certificate, and cannot be given a password later."
        {...form.check('hasPassword')}
      />
      {hasPassword && fields}
      <RoleChoice state={state} {...form.choice('roles')} />
    </PreviewedChange>
  );
}

function ChangeRoles({ state, user, ...frame }: FormProps & { user: string }) {
  const held = state.users.find(({ name }) => name === user)?.roles ?? [];
  const [roles, setRoles] = useState(held);
  const grant = roles.filter((role) => !held.includes(role));
  const revoke = held.filter((role) => !roles.includes(role));
  return (
    <PreviewedChange
      {...frame}
      title={`Roles of ${user}`}
      verb="Change"
      change={{ kind: 'userRoles', user, grant, revoke }}
    >
      <RoleChoice state={state} value={roles} onChange={setRoles} />
    </PreviewedChange>
  );
}

function NewPassword({ user, ...frame }: Frame & { user: string }) {
  const [password, fields] = usePasswordFields();
  return (
    <PreviewedChange
      {...frame}
      title={`New password for ${user}`}
      verb="Change"
      change={{ kind: 'userPassword', user }}
      password={password}
    >
      {fields}
    </PreviewedChange>
  );
}

function AddRole(frame: Frame) {
  const form = useForm({ role: '' });
  const { role } = form.trimmed;
  const [permission, fields] = usePermissionFields();
  const change = { kind: 'roleAdd' as const, role, permissions: permission ? [permission] : [] };
  return (
    <PreviewedChange
      {...frame}
      title="Add a role"
      verb="Add"
      change={role === '' || permission === undefined ? null : change}
    >
      <TextField label="Name" maxLength={1024} {...form.field('role')} />
      {fields}
    </PreviewedChange>
  );
}

function Grant({ role, ...frame }: Frame & { role: string }) {
  const [permission, fields] = usePermissionFields();
  return (
    <PreviewedChange
      {...frame}
      title={`Add a permission to ${role}`}
      verb="Add"
      change={permission ? { kind: 'roleGrant', role, permission } : null}
    >
      {fields}
    </PreviewedChange>
  );
}

interface Frame {
  readonly cluster: TargetCluster;
  readonly onClose: () => void;
}

/** The dialog of a change of users, roles or authentication: its form, what it does, and which clients it concerns. */
function PreviewedChange(
  props: Frame & {
    title: string;
    verb: string;
    isDangerous?: boolean;
    /** null: the form is not complete. */
    change: AccessChange | null;
    /** The new password, if the change sets one. null: none is typed yet, or the two fields differ. */
    password?: string | null;
    children?: ReactNode;
  },
) {
  const { change, password = null, isDangerous, ...dialog } = props;
  const hasPassword = change !== null && needsPassword(change);
  const missingPassword = hasPassword && password === null && 'Type the same password in both fields.';
  const isTurnedOn = change?.kind === 'authEnable';
  return (
    <RequestDialog
      {...dialog}
      size={isTurnedOn ? 'lg' : 'md'}
      variant={isDangerous ? 'dangerSolid' : 'primary'}
      testId="key-change"
      terms={{
        runsOnEnter: !isDangerous && !isTurnedOn,
        note: isTurnedOn ? 'This console, its backups and its drills keep working with authentication on.' : '',
      }}
      request={change && { kind: 'usersChange', clusterId: props.cluster.clusterId, change }}
      preview={{
        follows: 'typing',
        terms: ({ callers, runs }) => {
          const refused = callers.filter(({ verdict }) => verdict === 'refused' || verdict === 'partlyRefused').length;
          return {
            obstacle: runs.length === 0 ? NOTHING_TO_CHANGE : missingPassword,
            ...(refused > 0 && {
              verb: `${props.verb}, refusing ${pluralizeWithCommas(refused, 'client')}`,
            }),
          };
        },
        render: (preview) => {
          const { runs, callers, refusals } = preview;
          return (
            <PreviewView preview={preview} testId="access-preview">
              {refusals.length + runs.length === 0 && <p className="text-dim">This changes nothing.</p>}
              {callers.length > 0 && <Callers callers={callers} />}
              {isTurnedOn && runs.length > 0 && refusals.length + callers.length === 0 && (
                <p>
                  Synod has no record of client requests in the last hour, so it cannot tell which clients would be
                  refused. Once authentication is on, every client must authenticate as a user.
                </p>
              )}
            </PreviewView>
          );
        },
      }}
      run={(send, request) =>
        send({ ...request, ...(hasPassword && password !== null && { password }) }).finally(() =>
          refreshQueries(engineCalls.users.get),
        )
      }
    />
  );
}

const tones = { refused: 'text-bad', partlyRefused: 'text-warn', limited: 'text-text', admitted: 'text-ok' };

const callerColumns: TableColumns<AffectedCaller, ReactNode> = {
  client: (one) => <bdi>{clientName(one.client)}</bdi>,
  requests: (one) => formatCount(one.calls),
  afterwards: ({ verdict }) => (
    <b className={cn('font-semibold text-nowrap', tones[verdict])}>{callerVerdictLabels[verdict]}</b>
  ),
  why: (one) => one.reason,
};

function Callers({ callers }: { callers: readonly AffectedCaller[] }) {
  return (
    <Table
      data-testid="access-callers"
      rows={callers}
      columns={callerColumns}
      classes={{ client: 'w-1/4 [overflow-wrap:anywhere]', why: 'text-dim [overflow-wrap:anywhere]' }}
      figures={['requests']}
    >
      <caption className="pb-1 text-left font-medium">Effect on clients seen in the last hour</caption>
    </Table>
  );
}
