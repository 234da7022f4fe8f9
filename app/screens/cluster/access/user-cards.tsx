/** The users with their roles, and the roles with their permissions. */
import { EllipsisVertical, X } from 'lucide-react';
import type { ReactNode } from 'react';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type AccessState, ROOT_USER_AND_ROLE_NAME } from '../../../../electron/contract/keys/users.ts';
import {
  loginMethodLabel,
  describePermission,
  accessRightLabels,
  describeKeyScope,
} from '../../../../electron/contract/keys/user-words.ts';
import { useQueryField } from '../../../route/router.ts';
import { isAllowed } from '../../../state/person.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FilterField } from '../../../ui/filter-field.tsx';
import { Menu, MenuItem } from '../../../ui/menu.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import type { AccessChangeDraft } from './access-change-dialog.tsx';

export interface AccessCardProps {
  readonly state: AccessState;
  /** null: nothing can be changed now. */
  readonly onRequest: ((request: AccessChangeDraft) => void) | null;
}

const FILTER_FROM = 8;
const MAX_ROWS = 50;

/** Returns the properties of a button or menu item that asks for a change. */
const requestControls = (onRequest: AccessCardProps['onRequest']) => (request: AccessChangeDraft) => ({
  needs: 'usersChange' as const,
  disabled: onRequest === null,
  onClick: () => onRequest?.(request),
});

export function UsersCard({
  state,
  onRequest,
  onCertificate,
}: AccessCardProps & { onCertificate: (user: string) => void }) {
  const item = requestControls(onRequest);
  return (
    <NamedList noun="user" all={state.users} nothing="None." adding={item({ kind: 'userAdd' })}>
      {({ name: user, hasPassword, roles }) => (
        <div className="flex items-center gap-3">
          <div className="min-w-0 flex-1">
            <Name text={user} />
            <p className="text-xs text-dim">{loginMethodLabel(hasPassword)}</p>
          </div>
          <div className="flex min-w-0 flex-1 flex-wrap justify-end gap-1">
            {roles.length === 0 && <span className="text-xs text-faint">no role</span>}
            {roles.map((role) => (
              <bdi key={role} className="max-w-full truncate rounded-md bg-raise px-1.5 py-0.5 text-xs">
                {role}
              </bdi>
            ))}
          </div>
          <RowMenu label={`Change the user ${user}`}>
            <MenuItem {...item({ kind: 'userRoles', user })}>Roles…</MenuItem>
            {hasPassword && <MenuItem {...item({ kind: 'userPassword', user })}>New password…</MenuItem>}
            <MenuItem needs="clusters.access" onClick={() => onCertificate(user)}>
              Issue a certificate…
            </MenuItem>
            <MenuItem danger {...item({ kind: 'userDelete', user })}>
              Delete…
            </MenuItem>
          </RowMenu>
        </div>
      )}
    </NamedList>
  );
}

export function RolesCard({ state, onRequest }: AccessCardProps) {
  const item = requestControls(onRequest);
  return (
    <NamedList noun="role" all={state.roles} nothing="Only the built-in root." adding={item({ kind: 'roleAdd' })}>
      {({ name: role, permissions }) => (
        <>
          <div className="flex items-center gap-3">
            <Name text={role} />
            <span className="ml-auto shrink-0 text-xs text-faint">
              {pluralizeWithCommas(state.users.filter(({ roles }) => roles.includes(role)).length, 'user')}
            </span>
            <RowMenu label={`Change the role ${role}`}>
              <MenuItem {...item({ kind: 'roleGrant', role })}>Add a permission…</MenuItem>
              <MenuItem danger {...item({ kind: 'roleDelete', role })}>
                Delete…
              </MenuItem>
            </RowMenu>
          </div>
          {(role === ROOT_USER_AND_ROLE_NAME || permissions.length === 0) && (
            <p className="text-xs text-dim">
              {role === ROOT_USER_AND_ROLE_NAME ? 'has full access' : 'no permissions'}
            </p>
          )}
          <ul>
            {permissions.map((permission) => (
              <li key={describePermission(permission)} className="flex items-center gap-2 text-xs">
                <span className="w-24 shrink-0 text-dim">{accessRightLabels[permission.right]}</span>
                <span className="min-w-0 flex-1 truncate" title={describeKeyScope(permission.scope)}>
                  {describeKeyScope(permission.scope)}
                </span>
                <Button
                  variant="ghost"
                  size="icon"
                  className="h-6"
                  aria-label={`Revoke from ${role}: ${describePermission(permission)}`}
                  title="Revoke this permission"
                  {...item({ kind: 'roleRevoke', role, scope: permission.scope })}
                >
                  <X aria-hidden className="size-3.5" />
                </Button>
              </li>
            ))}
          </ul>
        </>
      )}
    </NamedList>
  );
}

function NamedList<Row extends { name: string }>(props: {
  noun: 'user' | 'role';
  all: readonly Row[];
  nothing: string;
  adding: ReturnType<ReturnType<typeof requestControls>>;
  children: (row: Row) => ReactNode;
}) {
  const { noun, all, adding } = props;
  const { value: typed, onChange } = useQueryField(`${noun}s`);
  const hasFilter = all.length >= FILTER_FROM;
  const rows = hasFilter ? all.filter(({ name }) => name.toLowerCase().includes(typed.toLowerCase())) : all;
  const add = (
    <Button size="sm" data-testid={`${noun}-add`} {...adding}>
      Add a {noun}…
    </Button>
  );
  return (
    <Card title={noun === 'user' ? 'Users' : 'Roles'} aside={add} testId={`${noun}s`}>
      {all.length === 0 && <p className="text-dim">{props.nothing}</p>}
      {hasFilter && (
        <FilterField
          className="mb-2"
          label={`Filter ${pluralizeWithCommas(all.length, noun)}`}
          value={typed}
          onChange={onChange}
        />
      )}
      {all.length > 0 && (
        <ScrollRegion label={`List of ${noun}s`} className="max-h-96 overflow-y-auto -outline-offset-2">
          <ul>
            {rows.slice(0, MAX_ROWS).map((row) => (
              <li key={row.name} className="border-t border-line py-1.5 last:pb-0">
                {props.children(row)}
              </li>
            ))}
          </ul>
          {rows.length === 0 && <p className="text-dim">No {noun} matches.</p>}
          {rows.length > MAX_ROWS && (
            <p className="pt-2 text-xs text-faint">
              {pluralizeWithCommas(rows.length - MAX_ROWS, noun)} not shown. Use the filter to narrow the list.
            </p>
          )}
        </ScrollRegion>
      )}
    </Card>
  );
}

function Name({ text }: { text: string }) {
  return (
    <h3 className="min-w-0 truncate font-medium" title={text}>
      <bdi>{text}</bdi>
    </h3>
  );
}

function RowMenu({ label, children }: { label: string; children: ReactNode }) {
  const trigger = (
    <Button variant="ghost" size="icon" aria-label={label}>
      <EllipsisVertical aria-hidden className="size-4" />
    </Button>
  );
  return isAllowed('usersChange') && <Menu trigger={trigger}>{children}</Menu>;
}
