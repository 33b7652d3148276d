// The e2e suite `whole` also runs generated commands with the real Helm, and checks the API server's audit log.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createSecretMasker } from '../../../../src/config/secrets/masker.ts';
import { createHelmClient } from '../../../../src/releases/whole-release/helm/client.ts';
import { parseHelmCommand } from '../../../../src/releases/whole-release/helm/command.ts';
import { createFakeTools } from '../../../fakes/whole-release.ts';

const HELM_WORDS = [
  ...[
    '--',
    '-',
    "''",
    '-n',
    '-i',
    '-in',
    '-f',
    '-o',
    '-l',
    '--version',
    '--set',
    '--set-file',
    '--description',
    '--wait',
  ],
  ...[
    '--dry-run',
    '--dry-run=none',
    '--dry-run=false',
    '--future-flag',
    '--atomic',
    'a=b',
    'shop',
    './chart',
    '$EMPTY',
  ],
];

const anyHelmCommand = fc
  .tuple(
    fc.array(fc.constantFrom(...HELM_WORDS), { maxLength: 2 }),
    fc.array(fc.constantFrom(...HELM_WORDS), { maxLength: 4 }),
  )
  .map(([before, after]) => ['upgrade', ...before, 'shop', './chart', ...after].join(' '));

test('no Helm arguments can consume or override the --dry-run flag used for rendering', async () => {
  let renderCount = 0;
  const property = fc.property(anyHelmCommand, async (text) => {
    const command = parseHelmCommand(text, { EMPTY: '' });
    if (!command.ok) return;
    const calls: (readonly string[])[] = [];
    const tools = createFakeTools((_program, args) => {
      calls.push(args);
      return { kind: 'exited', code: 0, stdout: '{}', stderr: '' };
    });
    const context = { tools, secrets: createSecretMasker(), logToolError: () => undefined };
    await createHelmClient({ ...context, command: command.value, namespace: 'shop' }).render(false);

    for (const [verb, , , ...flags] of calls.filter(([verb]) => verb === 'upgrade' || verb === 'install')) {
      renderCount += 1;
      const dryRun = `--dry-run=${verb === 'upgrade' ? 'server' : 'client'}`;
      expect(flags.slice(0, 2)).toEqual(['--namespace=shop', dryRun]);
      expect(flags.filter((word) => word.startsWith('--dry-run'))).toEqual([dryRun]);
      expect(flags.filter((word) => !/^--[a-z]/.test(word))).toEqual([]);
    }
  });
  await fc.assert(property, { numRuns: 3_000 });
  expect(renderCount).toBeGreaterThan(100);
});
