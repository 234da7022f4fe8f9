/**
 * Sends messages to systemd's notification socket. Node cannot open unix datagram sockets, so a small shell runs
 * beside the node and passes each line that it reads to systemd-notify(1). It ends with the node. docs/internals/adr/0009.
 */
import { type ChildProcess, spawn } from 'node:child_process';

/**
 * systemd drops a message whose sender has ended, and before 246, which brought --no-block, systemd-notify does not wait.
 * Debian's SELinux policy keeps it from sending at all, which is logged once. In both cases logger(1) sends a copy and
 * stays. The line breaks in its tag set the assignments apart from syslog's header.
 */
const PASS_ON = `case $(systemd-notify --help) in *--no-block*) is_old= ;; *) is_old=yes ;; esac
while IFS='\t' read -r first second; do
  systemd-notify "$first" \${second:+"$second"} && needs_copy=$is_old || { needs_copy=yes; exec 2>/dev/null; }
  case $needs_copy$first in yesWATCHDOG=* | yesREADY=* | yesEXTEND*)
    { echo; sleep 8; } | logger --udp --socket "$NOTIFY_SOCKET" --tag "\n$first\nX_SYNOD=" & ;;
  esac
done`;
/**
 * Limit on the bytes queued for a hanging service manager. Dropping the rest is fine, because later messages repeat it.
 */
const WAITING_BYTES_AT_MOST = 4096;

export class NotifyChannel {
  readonly #onTrouble: (error: Error) => void;
  #child: ChildProcess | null = null;

  constructor(onTrouble: (error: Error) => void) {
    this.#onTrouble = onTrouble;
  }

  /** An assignment of sd_notify(3), such as READY=1, or two at once. Never throws and never waits. */
  send(...assignments: [string, string?]): void {
    const stdin = (this.#child ??= this.#start()).stdin;
    if (stdin && stdin.writableLength < WAITING_BYTES_AT_MOST)
      stdin.write(`${assignments.map((one = '') => one.replace(/[\t\n]/g, ' ')).join('\t')}\n`);
  }

  /** When this process has ended, the next message starts another. */
  #start(): ChildProcess {
    const child = spawn('/bin/sh', ['-c', PASS_ON], { stdio: ['pipe', 'ignore', 'inherit'] });
    const forget = (error?: Error) => {
      if (this.#child !== child) return;
      this.#child = null;
      if (error) this.#onTrouble(error);
    };
    child.on('error', forget);
    child.on('exit', (code, signal) => forget(new Error(`the shell ended with ${signal ?? `exit code ${code}`}`)));
    child.stdin.on('error', () => undefined);
    child.unref();
    return child;
  }
}
