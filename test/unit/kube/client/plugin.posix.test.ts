import { expect, test } from 'vitest';
import { createCredentialReader } from '../../../../src/kube/client/credentials.ts';

test('a credential plugin that was ended is not waited for, whatever it has started', async () => {
  // What it starts keeps its output open, as a wrapper's program does that hangs. It ends with this test's process at last.
  const child = `setInterval(() => process.kill(${process.pid}, 0), 1000)`;
  const script = `
    const child = require('child_process').spawn(process.execPath, ['-e', ${JSON.stringify(child)}], { stdio: 'inherit' });
    child.on('spawn', () => process.kill(process.pid, 'SIGTERM'));`;
  const read = createCredentialReader(
    {
      kind: 'exec',
      apiVersion: 'client.authentication.k8s.io/v1',
      command: process.execPath,
      args: ['-e', script],
      env: {},
      cluster: null,
      installHint: '',
      requiresTerminal: false,
    },
    {},
  );

  await expect(read()).rejects.toThrow(/failed \(SIGTERM\)/);
}, 20_000);
