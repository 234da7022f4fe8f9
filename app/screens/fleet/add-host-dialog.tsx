/** Adds hosts one after the other: the login, then the host key. A mistake is corrected in the form where it was typed. */
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { changedLabels, readLabels } from '../../../electron/contract/labels.ts';
import type { HostView, NewHost as Login } from '../../../electron/contract/model.ts';
import { LabelsField } from '../../actions/hosts/labels-field.tsx';
import { LoginFields } from '../../actions/hosts/login-fields.tsx';
import { blankLogin, loginOf } from '../../actions/hosts/login-form.ts';
import { blankNetwork } from '../../actions/hosts/network-fields.tsx';
import { useHosts } from '../../live/fleet.ts';
import { calls } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { plural } from '../../words/format.ts';
import { loginProblemOf } from '../../words/login-problem.ts';
import { freeHostIds, USUAL_HOSTS } from './host-choice.tsx';
import { NewHost } from './new-host.tsx';

export function AddHostDialog(props: {
  onClose: () => void;
  onImport: () => void;
  onCheck: (hostIds: string[]) => void;
}) {
  const hosts = useHosts();
  const [form, setForm] = useState(blankLogin);
  const [labelsText, setLabelsText] = useState('');
  const [isEditing, setEditing] = useState(true);
  /** The last attempt. It is in the fleet, whether it worked or not. */
  const [tried, setTried] = useState<HostView | null>(null);
  const takeBack = async () => {
    if (tried === null) return;
    await calls.hosts.remove.call({ hostId: tried.hostId });
    setTried(null);
  };
  const add = useMutation({
    mutationFn: (login: Login) => takeBack().then(() => calls.hosts.add.call(login)),
    onSuccess: (added) => {
      setTried(added);
      setEditing(needsCorrection(added));
    },
  });
  const cancel = useMutation({ mutationFn: takeBack, onSettled: props.onClose });
  const [typed, labels] = [loginOf(form), readLabels(labelsText)];
  const login =
    typed === null || typeof labels === 'string' ? null : { ...typed, labels: changedLabels(undefined, labels) };
  const host = hosts.find(({ hostId }) => hostId === tried?.hostId) ?? tried;
  const failure = tried !== null && needsCorrection(tried) ? tried.reachability.failure : null;
  const isKeyWrong = failure?.kind === 'keyFileUnreadable' && form.auth === 'key';
  const free = freeHostIds(hosts);
  const another = () => {
    setTried(null);
    setForm({ ...form, ...blankNetwork, name: '', address: '' });
    // The next host may be in another rack, and a wrong label is worse than none.
    setLabelsText('');
    setEditing(true);
  };
  const frame = {
    open: true,
    title: 'Add a host',
    description: 'Synod only logs in and reads. It changes nothing on the host.',
  };
  if (!isEditing && host !== null) {
    const isAdded = host.reachability.state === 'reachable';
    const footer = isAdded ? (
      <>
        <Button className="mr-auto" onClick={props.onClose}>
          Done
        </Button>
        <Button look={free.length < USUAL_HOSTS ? 'primary' : 'plain'} onClick={another}>
          Add another host
        </Button>
        <Button needsEngine look={free.length < USUAL_HOSTS ? 'plain' : 'primary'} onClick={() => props.onCheck(free)}>
          Check {plural(free.length, 'host')}
        </Button>
      </>
    ) : (
      <>
        <Button className="mr-auto" onClick={() => setEditing(true)}>
          Change the login
        </Button>
        <Button onClick={props.onClose}>Finish later</Button>
      </>
    );
    return (
      <Dialog {...frame} onClose={props.onClose} footer={footer}>
        <NewHost host={host} />
      </Dialog>
    );
  }
  return (
    <Dialog
      {...frame}
      onClose={() => cancel.mutate()}
      footer={
        <>
          {tried === null ? (
            <Button look="ghost" className="mr-auto -ml-3" disabled={add.isPending} onClick={props.onImport}>
              Import hosts…
            </Button>
          ) : (
            <Button look="ghost" className="mr-auto -ml-3" disabled={add.isPending} onClick={props.onClose}>
              Keep {tried.name} as it is
            </Button>
          )}
          <Button onClick={() => cancel.mutate()}>Cancel</Button>
          <Button needsEngine look="primary" type="submit" form="add-host" disabled={login === null || add.isPending}>
            {add.isPending ? 'Connecting…' : 'Connect'}
          </Button>
        </>
      }
    >
      <form
        id="add-host"
        className="grid gap-3"
        onSubmit={(event) => {
          event.preventDefault();
          if (login !== null) add.mutate(login);
        }}
      >
        {/* The field says it, unless there is another way than another file. */}
        <FailureNote failure={add.error ?? (isKeyWrong && failure.remedies?.length === 1 ? null : failure)} />
        <LoginFields
          form={form}
          keyProblem={isKeyWrong ? failure.message : undefined}
          onChange={(part) => setForm({ ...form, ...part })}
        />
        <LabelsField text={labelsText} onChange={setLabelsText} />
      </form>
    </Dialog>
  );
}

/** No answer of the operator helps: only another address or login does. */
function needsCorrection({ reachability: { state, failure } }: HostView): boolean {
  return state === 'unreachable' || (state === 'authFailed' && !loginProblemOf(failure).takesSecret);
}
