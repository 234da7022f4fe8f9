/** Settings of this console and browser. They do not affect clusters. */
import { keepPreviousData, useMutation, useQuery } from '@tanstack/react-query';
import { type ReactNode, useState, type SubmitEvent } from 'react';
import { type IncidentThresholds, incidentThresholdsSchema } from '../../../electron/contract/incidents/incidents.ts';
import { parseDurationInput } from '../../../electron/contract/basics/quantities.ts';
import {
  notificationPermission,
  type NotificationAccess,
  sendTestNotification,
  enableNotifications,
} from '../../live/incidents/notify.ts';
import { formatRoute } from '../../route/route.ts';
import { engineCalls, refetchOnChange } from '../../state/calls.ts';
import { engineConnectionStore, useEngineConnected } from '../../state/connection.ts';
import { failureOf } from '../../state/failure.ts';
import { isAllowed } from '../../state/person.ts';
import {
  notificationsPreference,
  type Preference,
  themePreference,
  timeZonePreference,
} from '../../state/preferences.ts';
import { useStore } from '../../state/store.ts';
import { Button } from '../../ui/button.tsx';
import { Card } from '../../ui/card.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';
import { UnknownValue } from '../../ui/figures.tsx';
import { Form } from '../../ui/form.tsx';
import { Link } from '../../ui/link.tsx';
import { RoleNote } from '../../ui/role-note.tsx';
import { SegmentedControl } from '../../ui/segmented.tsx';
import { formatDateTime } from '../../words/format.ts';

export function SettingsScreen() {
  return (
    <div className="grid content-start gap-4 px-5 pt-4 pb-8">
      <h1 className="text-xl font-semibold">Preferences</h1>
      <Card title="Appearance">
        <Setting name="Theme">
          <Choice
            label="Theme"
            preference={themePreference}
            names={{ system: 'System', light: 'Light', dark: 'Dark' }}
          />
        </Setting>
        <Setting name="Times" help="Exported files always use UTC.">
          <Choice label="Times" preference={timeZonePreference} names={{ local: 'Local time', utc: 'UTC' }} />
        </Setting>
      </Card>
      <Card title="Incidents">
        <NotificationSetting />
        <ThresholdSettings />
      </Card>
      <ThisConsole />
    </div>
  );
}

function Choice<T extends string>(props: {
  label: string;
  preference: Preference<T>;
  names: Record<T, string>;
}): ReactNode {
  const { choices, store, choose } = props.preference;
  return (
    <SegmentedControl
      label={props.label}
      value={useStore(store)}
      options={choices.map((value) => ({ value, label: props.names[value] }))}
      onChange={choose}
    />
  );
}

/** Version, start time and state folder of the engine. */
function ThisConsole() {
  const reached = useEngineConnected();
  // Requested again after each reconnect, because it may be a different engine.
  const since = useStore(engineConnectionStore, ({ sinceUnixMs }) => sinceUnixMs);
  const { data: last = null } = useQuery(
    refetchOnChange(
      String(since),
      engineCalls.console.about.queryOptions({ enabled: reached, placeholderData: keepPreviousData }),
    ),
  );
  const said = (text: string | undefined) =>
    text === undefined ? <UnknownValue /> : <span className="font-mono text-xs break-all select-all">{text}</span>;
  return (
    <Card title="This console" testId="about">
      <Setting name="Version" help="This is also the version of Synod that this console installs on hosts.">
        {said(last?.engineVersion)}
      </Setting>
      <Setting
        name="State directory"
        help="Back up this directory. It contains the list of hosts and clusters, trusted host keys, history and CA keys."
      >
        {said(last?.stateFolder)}
      </Setting>
      <Setting name="Started as" hint={last === null ? undefined : `Since ${formatDateTime(last.startedAtUnixMs)}.`}>
        {said(last?.startedAs)}
      </Setting>
      <Setting name="Licences">
        <Link href={formatRoute({ screen: 'about' })}>About Synod</Link>
      </Setting>
    </Card>
  );
}

const obstacles: Partial<Record<NotificationAccess, string>> = {
  denied:
    'The browser or system blocks notifications. Allow notifications from Synod in the browser or system settings, then turn this setting on.',
  absent: 'This browser does not support notifications.',
};

function NotificationSetting() {
  const wanted = useStore(notificationsPreference.store);
  const [permission, setPermission] = useState(notificationPermission);
  const isOn = wanted === 'on' && permission === 'granted';
  const choose = async (value: 'on' | 'off') => {
    if (value === 'off') notificationsPreference.choose('off');
    else setPermission(await enableNotifications());
  };
  return (
    <Setting
      name="Desktop notifications"
      help="Notifies you when an incident starts and ends, while the console is open."
      hint={obstacles[permission]}
    >
      {isOn && (
        <Button size="sm" onClick={sendTestNotification}>
          Test
        </Button>
      )}
      <SegmentedControl
        label="Desktop notifications"
        value={isOn ? 'on' : 'off'}
        options={[
          { value: 'off', label: 'Off' },
          { value: 'on', label: 'On' },
        ]}
        onChange={(value) => void choose(value)}
      />
    </Setting>
  );
}

const fields = [
  [
    'lastsSeconds',
    'Shortest incident, s',
    'An incident opens when a problem has lasted this many seconds. It closes when the problem has been gone for the same number of seconds.',
  ],
  [
    'slowFactor',
    'Slow commits, multiple of usual latency',
    'An incident can open when p99 commit latency reaches this multiple of its usual value (the median over ten minutes).',
  ],
  ['slowFloorMs', 'Slow commits, minimum ms', 'Commits that are faster than this never open an incident.'],
] as const;

const { minValue, maxValue } = incidentThresholdsSchema.shape.slowFactor.unwrap();
const factorInput = { type: 'number', min: minValue ?? undefined, max: maxValue ?? undefined, step: 'any' };

/** The thresholds at which the engine opens incidents. */
function ThresholdSettings() {
  const { data, error } = useQuery(engineCalls.incidents.thresholds.queryOptions({ enabled: useEngineConnected() }));
  return data === undefined ? <FailureNote failure={error} /> : <ThresholdForm kept={data} />;
}

function ThresholdForm({ kept }: { kept: IncidentThresholds }) {
  const [said, setSaid] = useState('');
  const { mutate, isPending } = useMutation(
    engineCalls.incidents.setThresholds.mutationOptions({
      onSettled: (_, error) => setSaid(error === null ? 'Saved.' : failureOf(error).message),
    }),
  );
  const save = (event: SubmitEvent<HTMLFormElement>) => {
    const given = new FormData(event.currentTarget);
    const text = (name: keyof IncidentThresholds) => given.get(name) as string;
    const lastsMs = parseDurationInput(text('lastsSeconds'), { bare: 's', min: 2000, max: 600_000, step: 1000 });
    const slowFloorMs = parseDurationInput(text('slowFloorMs'), { bare: 'ms', min: 1, max: 60_000 });
    if (typeof lastsMs !== 'number') return setSaid(`Shortest incident: ${lastsMs.message}.`);
    if (typeof slowFloorMs !== 'number') return setSaid(`Slow commits: ${slowFloorMs.message}.`);
    mutate({ lastsSeconds: lastsMs / 1000, slowFactor: Number(text('slowFactor')), slowFloorMs });
  };
  return (
    <Form isBusy={isPending} onSubmit={save} className="grid grid-cols-3 gap-3 border-t border-line pt-2.5">
      {fields.map(([name, label, title]) => (
        <TextField
          key={name}
          {...{ name, label, title }}
          {...(name === 'slowFactor' && factorInput)}
          required
          disabled={!isAllowed('incidents.setThresholds')}
          defaultValue={kept[name]}
          onChange={() => setSaid('')}
        />
      ))}
      <div className="col-span-3 flex items-center gap-3">
        <RoleNote what="Changing these thresholds" needs="incidents.setThresholds" />
        <Button needs="incidents.setThresholds" type="submit" size="sm">
          Save thresholds
        </Button>
        <output className="text-xs text-dim">{said}</output>
      </div>
    </Form>
  );
}

/** One setting with its name, explanation and control. */
function Setting({
  name,
  help,
  hint,
  children,
}: {
  name: string;
  help?: string;
  hint?: ReactNode;
  children: ReactNode;
}) {
  return (
    <div
      title={help}
      className="flex items-center justify-between gap-6 border-line py-2.5 not-first-of-type:border-t last:pb-0"
    >
      <div>
        <h3 className="font-medium">{name}</h3>
        {hint !== undefined && <p className="text-xs text-dim">{hint}</p>}
      </div>
      <div className="flex max-w-1/2 shrink-0 items-center gap-2">{children}</div>
    </div>
  );
}
