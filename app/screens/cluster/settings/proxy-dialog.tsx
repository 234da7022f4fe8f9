import { type ChangeEvent, useState } from 'react';
import { EXCEPTION_FORMS, exceptionsIn, newProxySchema } from '../../../../electron/contract/proxy.ts';
import type { ClusterDialogProps } from '../../../actions/requests.ts';
import { TextField } from '../../../ui/field.tsx';
import { AlertChangeDialog } from './alert-dialogs.tsx';

export function ProxyDialog(props: ClusterDialogProps) {
  const { proxy: present, name } = props.cluster;
  const { url = '', user = '', except = [] } = present ?? {};
  const [typed, setTyped] = useState({ url, user, except: except.join(', '), password: '' });
  const parsed = newProxySchema.safeParse({
    url: typed.url,
    except: exceptionsIn(typed.except),
    user: typed.user.trim() || undefined,
    password: typed.password || undefined,
  });
  const field = (key: keyof typeof typed) => ({
    value: typed[key],
    problem: typed[key] === '' ? null : parsed.error?.issues.find(({ path }) => path[0] === key)?.message,
    onChange: ({ target }: ChangeEvent<HTMLInputElement>) => setTyped({ ...typed, [key]: target.value }),
  });
  const proxy = present && typed.url.trim() === '' ? null : parsed.data;
  const keepsPassword = user !== '' && typed.url === url && typed.user === user;
  return (
    <AlertChangeDialog
      {...props}
      title={`Proxy of ${name}`}
      verb={proxy === null ? 'Remove' : 'Change'}
      change={proxy === undefined ? null : { kind: 'proxy', proxy }}
    >
      <p>
        The nodes reach webhooks, Alertmanager, heartbeats and S3 through it. Mail and traffic between nodes never take
        it.
      </p>
      <TextField label="URL" hint="http://HOST:PORT; empty: no proxy" {...field('url')} />
      <TextField label="Except for" hint={EXCEPTION_FORMS} {...field('except')} />
      <div className="grid grid-cols-2 gap-3">
        <TextField label="User" hint="empty: no login" {...field('user')} />
        <TextField
          label="Password"
          type="password"
          hint={keepsPassword ? 'empty: as it is' : 'kept as a secret'}
          {...field('password')}
        />
      </div>
    </AlertChangeDialog>
  );
}
