/** The two scripts of a reboot. Both are for root. */
import { noOutput, type Script } from '../../hosts/port/script.ts';
import { sh } from '../../hosts/ssh/basics/shell-command.ts';

/**
 * Runs the operator's command. The output goes to a file without a name, so that a lost connection does not break an
 * upgrade with SIGPIPE.
 */
export const runCommand: Script<string> = {
  name: 'runCommand',
  effect: 'changes',
  shell: (command) => sh`output=$(mktemp) && exec 3>"$output" 4<"$output" && rm "$output" || exit
(eval ${command}) </dev/null >&3 2>&3 3>&- 4<&-
status=$?
tail -c 4000 <&4 >&2
exit $status
`,
  read: noOutput,
};

/** Reboots the host if it still has this boot id, so it can be repeated. */
export const rebootOnce: Script<string> = {
  name: 'reboot',
  effect: 'changes',
  shell: (bootId) => ({
    command: sh`[ "$(cat /proc/sys/kernel/random/boot_id)" != ${bootId} ] || PATH=$PATH:/usr/sbin:/sbin reboot`,
  }),
  read: noOutput,
};
