/** Finds this computer's OpenSSH client. */
import { canShareSshConnections, findProgram } from '../../../state/computer/programs.ts';
import { SshError } from '../basics/ssh-error.ts';

/** Finds its path in $PATH. Throws SshError `noSshClient`. */
export async function findSshProgram(host: string, searchPath?: string): Promise<string> {
  if (!canShareSshConnections) {
    throw noClient(host, {
      problem: "the Windows OpenSSH client cannot share a connection, which the transport 'openssh' needs",
      nextStep: "Connect to the host with the transport 'builtin', or run the console on Linux.",
    });
  }
  const path = findProgram(['ssh'], searchPath);
  if (path !== null) return path;
  throw noClient(host, {
    problem: 'this computer has no OpenSSH client: ssh was not found in $PATH; the host was not contacted',
    nextStep: "Install it (Debian: openssh-client), or connect to the host with the transport 'builtin'.",
  });
}

function noClient(host: string, said: { problem: string; nextStep: string }): SshError {
  return new SshError({ kind: 'noSshClient', host, ...said });
}
