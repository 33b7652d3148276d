import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { expectFinding } from '../../harness/findings.ts';
import type { ReleaseRun, Shop, StepInputs } from '../../harness/shop.ts';
import { expectRejected, inShop } from '../../harness/shop.ts';

/** Runs the body in a temporary workspace that contains these files. */
const inWorkspace = async (
  files: Readonly<Record<string, string>>,
  body: (workspace: string) => Promise<void>,
): Promise<void> => {
  const folder = mkdtempSync(join(tmpdir(), 'canary-acceptance-'));
  const workspace = join(folder, 'workspace');
  try {
    for (const [path, text] of Object.entries({ 'workspace/README.md': '', ...files })) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
    await body(workspace);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

const listErrorMessages = ({ annotations }: ReleaseRun): string[] =>
  annotations.filter(({ level }) => level === 'error').map(({ message }) => message);

/** Asserts that the run was rejected as `invalid-config` before any request to the cluster or Prometheus. */
const expectInvalidConfig = (shop: Shop, release: ReleaseRun): void => {
  expectRejected(shop, release, 'invalid-config');
  expect(shop.cluster.calls).toEqual([]);
  expect(shop.prometheus.requests).toEqual([]);
};

const INVALID_CONFIG = `deployment: checkout
weights: 5, 10
weights: 10, 20
interval: 60
metrics:
  - name: errors
    query: sum(up{pod="{{pod}}"})
    max-incerase: 20%
namespace: shop
prometheus-headers: "Authorization: Bearer x"
watchdog-image: registry.example/dog:1
`;

describe.concurrent('configuration errors', () => {
  test(
    'reports all configuration errors at once, with line and column, before any request',
    inShop({}, (shop) =>
      inWorkspace({ 'workspace/.github/canary.yml': INVALID_CONFIG }, async (workspace) => {
        const inputs = { deployment: '', weights: '', interval: '', image: '', namespace: '', 'ready-timeout': 'soon' };
        const release = await shop.release(inputs, { workspace });
        const locations = release.annotations
          .filter(({ level, properties }) => level === 'error' && properties['file'] !== undefined)
          .map(({ properties: { file, line, col } }) => `${file}:${line}:${col}`);

        expectInvalidConfig(shop, release);
        expect(locations).toEqual([
          '.github/canary.yml:3:1',
          '.github/canary.yml:4:11',
          '.github/canary.yml:6:5',
          '.github/canary.yml:7:24',
          '.github/canary.yml:8:5',
          '.github/canary.yml:9:1',
          '.github/canary.yml:10:1',
          '.github/canary.yml:11:1',
        ]);
        for (const text of [
          '`.github/canary.yml:8:5` in `metrics[0].max-incerase`',
          'Did you mean',
          'max-increase',
          '{{pods}}',
          '`image` is missing',
          'ready-timeout',
        ])
          expect(release.everything).toContain(text);
        expect(release.outputs['reason']).toMatch(/^\d+ configuration errors$/);
      }),
    ),
  );

  // Each input's error lists its valid values. The unit tests of the configuration cover the exact wording.
  test.each([
    [
      {
        weights: '10, 5',
        interval: '60',
        metrics: '[]',
        route: 'virtualservise/checkout',
        comment: 'maybe',
        'promote-at': 'last',
        image: 'registry.example/check out:1',
        deployment: 'Check_Out',
      },
      [
        /must increase/,
        /`60s`/,
        /`metrics`|empty/,
        /httproute/,
        /Valid values: `auto`, `true`, `false`/,
        /Valid values: `100`, `last-step`|Did you mean `last-step`/,
        /Invalid image `registry.example\/check out:1`/,
        /`Check_Out` is not a valid name/,
      ],
    ],
    [{ weights: '0', command: 'pln' }, [/above 0/, /Did you mean `plan`/]],
    [{ weights: 'abc', command: 'promote' }, [/`abc`/]],
    [
      { weights: '100.5', metrics: '- name: a\n  name: b\n  query: sum(up{pod=~"{{nope}}"})\n  max: 1\n' },
      [/at most 100|100\s?%/, /Duplicate key/, /Unknown placeholder `{{nope}}`/],
    ],
  ])('reports the valid values for the invalid inputs %j', async (inputs, expected) => {
    await inShop({}, async (shop) => {
      const release = await shop.release(inputs as StepInputs);

      expectInvalidConfig(shop, release);
      for (const pattern of expected) expect(listErrorMessages(release).join('\n')).toMatch(pattern);
    })();
  });
});

describe.concurrent('the config file', () => {
  test(
    'reads settings from the config file, and lets an input override them',
    inShop({}, (shop) =>
      inWorkspace({ 'workspace/release.yml': 'deployment: nobody\nweights: 10, 30\n' }, async (workspace) => {
        const inputs = { command: 'plan', config: 'release.yml', weights: '' };
        const release = await shop.release(inputs, { workspace });

        expect(release.outputs['status']).toBe('planned');
        expect(release.summary).toMatch(/\| 2 \| 30% \|/);
      }),
    ),
  );

  test.each(['../outside.yml', '/etc/passwd', 'folder/../../outside.yml', 'https://example.com/canary.yml'])(
    'rejects a config path outside the workspace: %s',
    async (config) => {
      await inShop({}, (shop) =>
        inWorkspace({ 'outside.yml': 'deployment: stolen-name\n' }, async (workspace) => {
          const release = await shop.release({ config, deployment: '' }, { workspace });

          expectInvalidConfig(shop, release);
          expect(listErrorMessages(release).join('\n')).toMatch(/(?:inside|in|relative to) the workspace/);
          expect(release.everything).not.toContain('stolen-name');
        }),
      )();
    },
  );

  test(
    'rejects a config path that leaves the workspace through a symlink',
    inShop({}, (shop) =>
      inWorkspace({ 'outside/canary.yml': 'deployment: stolen-name\n' }, async (workspace) => {
        // On Windows, a link to a folder is a junction, which needs no privileges.
        symlinkSync(join(workspace, '../outside'), join(workspace, 'linked'), 'junction');
        const release = await shop.release({ config: 'linked/canary.yml', deployment: '' }, { workspace });

        expectInvalidConfig(shop, release);
        expect(listErrorMessages(release).join('\n')).toContain('is outside the workspace');
        expect(release.everything).not.toContain('stolen-name');
      }),
    ),
  );

  test(
    'rejects a `config` file that does not exist',
    inShop({}, async (shop) => {
      const release = await shop.release({ config: 'release.yml' });

      expectInvalidConfig(shop, release);
      expectFinding(release, 'invalid-config-file', 'error', 'release.yml', 'checked out');
    }),
  );
});
