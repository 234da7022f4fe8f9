/** The form of each change of users, roles and authentication. */
import { useState } from 'react';
import { type AccessChange, type AccessState, ROOT } from '../../../../electron/contract/access.ts';
import { CheckField } from '../../../ui/check-field.tsx';
import { TextField } from '../../../ui/field.tsx';
import { RoleChoice, usePassword, usePermission } from './access-fields.tsx';
import { type Frame, PreviewedChange } from './previewed-change.tsx';

/** A change before its form is filled in. */
export type Wish =
  | Extract<AccessChange, { kind: 'authDisable' | 'userDelete' | 'userPassword' | 'roleDelete' | 'roleRevoke' }>
  | { readonly kind: 'authEnable' | 'userAdd' | 'roleAdd' }
  | { readonly kind: 'userRoles'; readonly user: string }
  | { readonly kind: 'roleGrant'; readonly role: string };

type FormProps = Frame & { readonly state: AccessState };

export function WishDialog({ wish, state, ...frame }: FormProps & { wish: Wish }) {
  switch (wish.kind) {
    case 'authEnable':
      return <Enable {...frame} state={state} />;
    case 'authDisable':
      return <PreviewedChange {...frame} title="Turn authentication off" verb="Turn off" isDangerous change={wish} />;
    case 'userAdd':
      return <AddUser {...frame} state={state} />;
    case 'userRoles':
      return <ChangeRoles {...frame} state={state} user={wish.user} />;
    case 'userPassword':
      return <NewPassword {...frame} user={wish.user} />;
    case 'userDelete':
      return (
        <PreviewedChange {...frame} title={`Delete the user ${wish.user}`} verb="Delete" isDangerous change={wish} />
      );
    case 'roleAdd':
      return <AddRole {...frame} />;
    case 'roleGrant':
      return <Grant {...frame} role={wish.role} />;
    case 'roleRevoke':
      return (
        <PreviewedChange
          {...frame}
          title={`Take a permission from ${wish.role}`}
          verb="Take it away"
          isDangerous
          change={wish}
        />
      );
    case 'roleDelete':
      return (
        <PreviewedChange {...frame} title={`Delete the role ${wish.role}`} verb="Delete" isDangerous change={wish} />
      );
  }
}

function Enable({ state, ...frame }: FormProps) {
  const [hasPassword, setHasPassword] = useState(false);
  const [password, fields] = usePassword();
  return (
    <PreviewedChange
      {...frame}
      title="Turn authentication on"
      verb="Turn on"
      change={{ kind: 'authEnable', hasPassword }}
      password={password}
    >
      {!state.users.some(({ name }) => name === ROOT) && (
        <CheckField
          label="Give the new user root a password"
          hint="Authentication needs a user root. Without a password, it logs in with a certificate, which this console can issue."
          checked={hasPassword}
          onChange={setHasPassword}
        />
      )}
      {hasPassword && fields}
    </PreviewedChange>
  );
}

function AddUser({ state, ...frame }: FormProps) {
  const [user, setUser] = useState('');
  const [hasPassword, setHasPassword] = useState(true);
  const [roles, setRoles] = useState<string[]>([]);
  const [password, fields] = usePassword();
  return (
    <PreviewedChange
      {...frame}
      title="Add a user"
      verb="Add"
      change={user === '' ? null : { kind: 'userAdd', user, hasPassword, roles }}
      password={password}
    >
      <TextField label="Name" maxLength={1024} value={user} onChange={(event) => setUser(event.target.value)} />
      <CheckField
        label="It has a password"
        hint="A user without one logs in with a certificate, and can never get a password."
        checked={hasPassword}
        onChange={setHasPassword}
      />
      {hasPassword && fields}
      <RoleChoice state={state} chosen={roles} onChange={setRoles} />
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
      <RoleChoice state={state} chosen={roles} onChange={setRoles} />
    </PreviewedChange>
  );
}

function NewPassword({ user, ...frame }: Frame & { user: string }) {
  const [password, fields] = usePassword();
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
  const [role, setRole] = useState('');
  const [permission, fields] = usePermission();
  const change = { kind: 'roleAdd' as const, role, permissions: permission ? [permission] : [] };
  return (
    <PreviewedChange
      {...frame}
      title="Add a role"
      verb="Add"
      change={role === '' || permission === undefined ? null : change}
    >
      <TextField label="Name" maxLength={1024} value={role} onChange={(event) => setRole(event.target.value)} />
      {fields}
    </PreviewedChange>
  );
}

function Grant({ role, ...frame }: Frame & { role: string }) {
  const [permission, fields] = usePermission();
  return (
    <PreviewedChange
      {...frame}
      title={`A permission for ${role}`}
      verb="Add"
      change={permission ? { kind: 'roleGrant', role, permission } : null}
    >
      {fields}
    </PreviewedChange>
  );
}
