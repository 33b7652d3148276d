// A rollback or a hotfix goes through even if no canary can be placed.
import { describe, expect, test } from 'vitest';
import { sampleCombinations, sampleEverySecond } from '../../case-sampling.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import {
  BROKEN_PATHS,
  buildConfigMapManifest,
  buildDeploymentManifest,
  buildManifest,
  buildRoutedService,
  buildServiceManifest,
} from '../../sandbox/manifests.ts';
import { expectFinding } from '../harness/findings.ts';
import { buildNumberedRun, waitMs } from '../harness/lifecycle.ts';
import { expectEndedAs } from '../harness/rollout-control.ts';
import {
  editObject,
  expectTeamCleanedUp,
  expectUsersServed,
  inTeam,
  listObjectNames,
  TEAM_TOOLS,
  type Team,
} from '../harness/team.ts';

const installed = buildRoutedService('web', '1');
const inputs = { deployment: 'web' };
const FAST = { 'skip-analysis': 'true' };
const RECREATE = { spec: { strategy: { type: 'Recreate' } } };

const buildRollbackInputs = ({ helm }: Team) => ({ command: 'rollback', ...(helm && { helm: 'upgrade shop' }) });

const setImageByHand = async (team: Team, tag: string): Promise<void> => {
  const text = JSON.stringify(team.object('Deployment', 'web').spec).replace(/web:[\w-]+/, `web:${tag}`);
  editObject(team, team.object('Deployment', 'web'), (web) => Object.assign(web, { spec: JSON.parse(text) }));
  await waitMs(20_000);
};

describe.each(TEAM_TOOLS)('with `%s`', (tool) => {
  const options = { tool, installed, inputs, hasOutage: true } as const;

  test('a rollback to a broken selector is not refused, but restores the Service and fails', () =>
    inTeam(options, async (team) => {
      await team.deploy([buildDeploymentManifest('web', '1'), ...BROKEN_PATHS.selector], { allow: 'Service/web' });
      expectEndedAs(await team.release(buildRollbackInputs(team)), 'promoted');

      expectEndedAs(await team.release({ ...buildRollbackInputs(team), ...FAST }), 'halted');

      await expectUsersServed(team);
    }));

  test('the rollback of a hotfix that crashed without a canary restores its config too', () => {
    const build = (tag: string) => [
      buildConfigMapManifest('flags', { tag }),
      ...buildRoutedService('web', tag, RECREATE),
    ];
    return inTeam({ ...options, installed: build('1') }, async (team) => {
      expectEndedAs(await team.deploy(build('2-crash'), FAST), 'halted');

      expectEndedAs(await team.release({ ...buildRollbackInputs(team), ...FAST }), 'promoted');

      expect(team.readTags('web')).toEqual(['1']);
      expect(team.cluster.get('v1', 'ConfigMap', 'shop', 'flags')?.['data']).toEqual({ tag: '1' });
    });
  });

  test('changed config reaches the pods without a canary', () => {
    const build = (mode: string) => [
      buildConfigMapManifest('settings', { MODE: mode }),
      ...buildRoutedService('web', '1', {
        ...RECREATE,
        container: { envFrom: [{ configMapRef: { name: 'settings' } }] },
      }),
    ];
    return inTeam({ ...options, installed: build('old') }, async (team) => {
      expectEndedAs(await team.deploy(build('new'), FAST), 'promoted');
      expect(team.readModes('web')).toEqual(['new']);

      expectEndedAs(await team.release(buildRollbackInputs(team)), 'promoted');
      expect(team.readModes('web')).toEqual(['old']);
    });
  });

  test("a rollback keeps another team's route rule and a rotated key", () => {
    const addRule = (route: KubeObject, value: string, name: string): void => {
      const rule = { matches: [{ path: { type: 'PathPrefix', value } }], backendRefs: [{ name, port: 80 }] };
      (route.spec as { rules: object[] }).rules.push(rule);
    };
    const buildSecret = (key: string) =>
      buildManifest('v1', 'Secret', 'keys', { data: { MAIL: btoa(`made-up-${key}`) } });
    const others = buildRoutedService('blog', '1');
    return inTeam({ tool, inputs, others, installed: [...installed, buildSecret('first')] }, async (team) => {
      const readSecret = () => team.cluster.get('v1', 'Secret', 'shop', 'keys') as KubeObject;
      const objects = [...buildRoutedService('web', '2'), buildSecret('second')];
      addRule(objects[2] as KubeObject, '/v2', 'web');
      expectEndedAs(await team.deploy(objects), 'promoted');
      editObject(team, team.object('HTTPRoute', 'web'), (route) => addRule(route, '/blog', 'blog'));
      editObject(team, readSecret(), (secret) => Object.assign(secret, { data: buildSecret('rotated')['data'] }));

      const rollback = await team.release({ ...buildRollbackInputs(team), ...FAST });

      expectEndedAs(rollback, 'promoted');
      expectFinding(rollback, 'rollback-later-edit', 'warning', 'data.MAIL');
      expect(JSON.stringify(team.object('HTTPRoute', 'web').spec).match(/\/(?:v2|blog)/g)).toEqual(['/blog']);
      expect(readSecret()['data']).toEqual(buildSecret('rotated')['data']);
    });
  });
});

test.each([
  ['apply', ''],
  ['helm', '42'],
] as const)(
  'with `%s`, a rollback that is killed, swept and re-run ends on the old version, with the run number "%s"',
  (tool, number) =>
    inTeam({ tool, installed, inputs }, async (team) => {
      const buildEnv = (attempt: string) => ({
        GITHUB_RUN_ID: '9',
        GITHUB_RUN_NUMBER: number,
        GITHUB_RUN_ATTEMPT: attempt,
      });
      await team.deploy(buildRoutedService('web', '2'), FAST);
      const die = new AbortController();
      const killed = team.release(buildRollbackInputs(team), { env: buildEnv('1'), die: die.signal });
      while (team.readTags('web')[0] !== '1') await waitMs(100);
      die.abort();
      await killed;
      await waitMs(40_000);
      await team.release({ command: 'sweep', weights: '', interval: '' });

      const rerun = await team.release(buildRollbackInputs(team), { env: buildEnv('2') });

      expect([rerun.code, ...team.readTags('web')], rerun.outputs['reason']).toEqual([0, '1']);
    }),
);

test.each(sampleCombinations(Object.entries(BROKEN_PATHS), TEAM_TOOLS, ([name, path], tool) => ({ name, path, tool })))(
  'with `$tool`, the fix of a wrong $name is told to skip the analysis, and then released',
  ({ name, path, tool }) =>
    inTeam({ tool, installed, inputs, hasOutage: true }, async (team) => {
      await team.deploy([buildDeploymentManifest('web', '1'), ...path], { allow: 'traffic-path-broken' });
      const fix = buildRoutedService('web', '3');

      const rejected = await team.deploy(fix);
      expect([rejected.code, rejected.summary], name).toEqual([1, expect.stringContaining('skip-analysis')]);
      const release = await team.deploy(fix, FAST);

      expect(release.result).toMatchObject({ status: 'promoted', notAnalysedCause: 'no-canary' });
      expect(team.readTags('web')).toEqual(['3']);
      await expectUsersServed(team);
    }),
);

test.each([
  ['apply', 'a wrong selector', [buildDeploymentManifest('web', '1'), ...BROKEN_PATHS.selector]],
  ['helm', 'a wrong route backend', [buildDeploymentManifest('web', '1'), ...BROKEN_PATHS['route backend']]],
  ['helm', 'new pods and a wrong selector', [buildDeploymentManifest('web', '2'), ...BROKEN_PATHS.selector]],
  ['apply', '0 replicas', buildRoutedService('web', '2', { spec: { replicas: 0 } })],
  ['helm', '`Recreate`', buildRoutedService('web', '2', RECREATE)],
] as const)('with `%s`, a release with %s is rolled back', (tool, _, objects) =>
  inTeam({ tool, installed, inputs, hasOutage: true }, async (team) => {
    expectEndedAs(await team.deploy(objects, { ...FAST, allow: 'traffic-path-broken' }), 'promoted');

    expectEndedAs(await team.release({ ...buildRollbackInputs(team), ...FAST }), 'promoted');

    expect(team.readTags('web')).toEqual(['1']);
    await expectUsersServed(team);
    expectTeamCleanedUp(team);
  }),
);

describe.each(['helm', 'image'] as const)('after a release with `%s`', (via) => {
  const options = { tool: via === 'image' ? 'apply' : via, installed, inputs } as const;
  const release = (team: Team, tag: string, more = {}) =>
    via === 'image'
      ? team.release({ image: `registry.example/web:${tag}`, ...more })
      : team.deploy(buildRoutedService('web', tag), more);

  test('a rollback whose pods find no room stays red in a re-run and a new run, and is completed later', () =>
    inTeam(options, async (team) => {
      const rollback = { ...buildRollbackInputs(team), ...FAST };
      expectEndedAs(await release(team, '2'), 'promoted');
      team.cluster.context.pace.maxPods = 0;
      for (const run of [buildNumberedRun(7), buildNumberedRun(7, { attempt: 2 }), buildNumberedRun(8)])
        expectEndedAs(await team.release(rollback, run), 'halted');
      editObject(team, team.object('Deployment', 'web'), (web) => Object.assign(web.spec as object, { paused: true }));
      expectFinding(await team.release(buildRollbackInputs(team)), 'stable-paused', 'error');
      team.cluster.context.pace.maxPods = null;
      await waitMs(20_000);

      expectEndedAs(await team.release(rollback, buildNumberedRun(9)), 'promoted');
      expectEndedAs(await team.release(rollback, buildNumberedRun(8, { attempt: 2 })), 'unchanged');
      expect(team.readTags('web')).toEqual(['1']);
      expectEndedAs(await team.release(rollback, buildNumberedRun(10)), 'promoted');
      expect(team.readTags('web')).toEqual(['2']);
    }));

  test.each(sampleEverySecond([1, 2, 3, 4, 5]))(
    'a rollback without a canary that is killed at its write %i to stable is completed by its re-run',
    (count) =>
      inTeam({ ...options, hasOutage: true }, async (team) => {
        const rollback = { ...buildRollbackInputs(team), ...FAST };
        expectEndedAs(await release(team, '2', FAST), 'promoted');
        editObject(team, team.object('Deployment', 'web'), (web) => Object.assign(web.spec as object, RECREATE.spec));
        const die = new AbortController();
        const serialize = (web?: KubeObject | null) => JSON.stringify([web?.spec, web?.metadata.annotations]);
        let writes = 0;
        team.cluster.context.store.listeners.add(({ object, before }) => {
          if (object.kind === 'Deployment' && serialize(object) !== serialize(before) && ++writes === count)
            die.abort();
        });
        await team.release(rollback, { ...buildNumberedRun(7), die: die.signal });
        await waitMs(40_000);

        const rerun = await team.release(rollback, buildNumberedRun(7, { attempt: 2 }));

        expect([rerun.code, ...team.readTags('web')], rerun.outputs['reason']).toEqual([0, '1']);
      }),
  );

  test('only a fast rollback resumes a paused stable', () =>
    inTeam(options, async (team) => {
      expectEndedAs(await release(team, '2'), 'promoted');
      editObject(team, team.object('Deployment', 'web'), (web) => Object.assign(web.spec as object, { paused: true }));

      expectFinding(await team.release(buildRollbackInputs(team)), 'stable-paused', 'error');
      expectEndedAs(await team.release({ ...buildRollbackInputs(team), ...FAST }), 'promoted');

      await waitMs(10_000);
      expect(new Set(JSON.stringify(team.cluster.list('v1', 'Pod', 'shop')).match(/web:\d/g))).toEqual(
        new Set(['web:1']),
      );
    }));
});

test('a rollback and a hotfix need room for only one more pod', () =>
  inTeam({ tool: 'apply', installed, inputs }, async (team) => {
    expectEndedAs(await team.deploy(buildRoutedService('web', '2')), 'promoted');
    team.cluster.context.pace.maxPods = listObjectNames(team, 'v1', 'Pod').length + 1;

    const rollback = await team.release({ ...buildRollbackInputs(team), ...FAST });
    expect(rollback.result).toMatchObject({ status: 'promoted', notAnalysedCause: 'no-canary' });
    expect(team.readTags('web')).toEqual(['1']);

    expectEndedAs(await team.deploy(buildRoutedService('web', '3')), 'rolled-back');
    expectEndedAs(await team.deploy(buildRoutedService('web', '3'), FAST), 'promoted');
    expect(team.readTags('web')).toEqual(['3']);
    expectTeamCleanedUp(team);
  }));

test('a hotfix that asks for more than fits leaves stable alone', () =>
  inTeam({ tool: 'apply', installed, inputs }, async (team) => {
    team.cluster.context.pace.maxPods = 0;
    const hotfix = buildRoutedService('web', '2', { container: { resources: { requests: { cpu: '500' } } } });

    expectEndedAs(await team.deploy(hotfix, FAST), 'rolled-back');

    expect(team.readTags('web')).toEqual(['1']);
  }));

describe('with `image`', () => {
  const options = { tool: 'apply', installed, inputs } as const;

  test('a rollback after two stuck updates returns to the version that serves, and its re-run changes nothing', () =>
    inTeam(options, async (team) => {
      await setImageByHand(team, '2-crash');
      await setImageByHand(team, '3-crash');

      expectEndedAs(await team.release({ command: 'rollback' }, buildNumberedRun(7)), 'promoted');
      expectEndedAs(await team.release({ command: 'rollback' }, buildNumberedRun(7, { attempt: 2 })), 'unchanged');

      expect(team.readTags('web')).toEqual(['1']);
    }));

  test('the rollback of a hotfix skips the stuck update before it', () =>
    inTeam(options, async (team) => {
      await setImageByHand(team, '2-crash');
      expectEndedAs(await team.release({ image: 'registry.example/web:3', ...FAST }), 'promoted');

      expectEndedAs(await team.release({ command: 'rollback' }), 'promoted');

      expect(team.readTags('web')).toEqual(['1']);
    }));

  test('with `Recreate`, a gate passes the revert of a crash, and a rollback skips both the crash and its failed hotfix', () =>
    inTeam({ ...options, installed: buildRoutedService('web', '1', RECREATE), hasOutage: true }, async (team) => {
      await setImageByHand(team, '2-crash');
      expectEndedAs(await team.release({ image: 'registry.example/web:1', until: 'verdict' }), 'passed');
      expectEndedAs(await team.release({ image: 'registry.example/web:3-crash', ...FAST }), 'halted');

      expectEndedAs(await team.release({ command: 'rollback', ...FAST }), 'promoted');

      expect(team.readTags('web')).toEqual(['1']);
    }));

  test('the rollback of a paused stable replaces the version that runs, and not an edit that reached no pod', () =>
    inTeam(options, async (team) => {
      await setImageByHand(team, '2');
      editObject(team, team.object('Deployment', 'web'), (web) => Object.assign(web.spec as object, { paused: true }));
      await setImageByHand(team, '1');

      expectEndedAs(await team.release({ command: 'rollback', ...FAST }), 'promoted');

      expect(team.readTags('web')).toEqual(['1']);
    }));

  test('a halted rollback needs `skip-analysis` once stable is paused, and is forgotten after an edit of the pods', () =>
    inTeam({ ...options, hasOutage: true }, async (team) => {
      const editSpec = (edit: (spec: { paused: boolean; template: { metadata: object } }) => void) =>
        editObject(team, team.object('Deployment', 'web'), (web) => edit(web.spec as never));
      await setImageByHand(team, '2');
      team.cluster.apply(BROKEN_PATHS.selector);
      expectEndedAs(await team.release({ command: 'rollback' }), 'halted');
      team.cluster.apply(installed.slice(1));

      editSpec((spec) => Object.assign(spec, { paused: true }));
      expectFinding(await team.release({ command: 'rollback' }), 'stable-paused', 'error');

      editSpec((spec) => Object.assign(spec, { paused: false }));
      editSpec(({ template }) => Object.assign(template.metadata, { annotations: { sidecar: 'on' } }));
      await waitMs(20_000);
      expectEndedAs(await team.release({ command: 'rollback' }), 'promoted');
      expect(JSON.stringify(team.object('Deployment', 'web').spec)).not.toContain('sidecar');
    }));

  test('`followers` get a hotfix and its rollback without a canary', () => {
    const worker = buildDeploymentManifest('worker', '1', { container: { image: 'registry.example/web:1' } });
    return inTeam(
      { ...options, installed: [...buildRoutedService('web', '1', RECREATE), worker], hasOutage: true },
      async (team) => {
        expectEndedAs(
          await team.release({ image: 'registry.example/web:2', followers: 'deployment/worker', ...FAST }),
          'promoted',
        );
        expect(team.readTags('web', 'worker')).toEqual(['2', '2']);

        expectEndedAs(await team.release({ command: 'rollback', ...FAST }), 'promoted');
        expect(team.readTags('web', 'worker')).toEqual(['1', '1']);
      },
    );
  });

  test('a gate passes the revert of a stuck update, and another version only with `skip-analysis`', () =>
    inTeam({ ...options, inputs: { ...inputs, until: 'verdict', 'require-analysis': 'true' } }, async (team) => {
      await setImageByHand(team, '2-crash');

      expectEndedAs(await team.release({ image: 'registry.example/web:1' }), 'passed');
      expectEndedAs(await team.release({ image: 'registry.example/web:3' }), 'rejected');
      expectEndedAs(await team.release({ image: 'registry.example/web:3', ...FAST }), 'passed');

      expect(team.readTags('web')).toEqual(['2-crash']);
    }));

  test('a rollback of only the pods points out a target port that they do not declare', () =>
    inTeam({ ...options, hasOutage: true }, async (team) => {
      await setImageByHand(team, '2');
      team.cluster.apply([buildServiceManifest('web', { ports: [{ name: 'http', port: 80, targetPort: 8081 }] })]);

      const rollback = await team.release({ command: 'rollback', ...FAST });

      expectFinding(rollback, 'stable-unreachable', 'warning', '8081');
      expect(rollback.summary.split('\n')[0]).toContain('requests to Service web may fail');
      expect(JSON.stringify(rollback.annotations)).toContain('stable-unreachable');
    }));

  test('a rollback that cannot end an outage restores the pods and fails, also when it is re-run', () =>
    inTeam({ ...options, hasOutage: true }, async (team) => {
      await setImageByHand(team, '2');
      team.cluster.apply(BROKEN_PATHS.selector);
      const rollback = { command: 'rollback', ...FAST };

      expectEndedAs(await team.release(rollback, buildNumberedRun(7)), 'halted');
      expectEndedAs(await team.release(rollback, buildNumberedRun(7, { attempt: 2 })), 'halted');

      expect(team.readTags('web')).toEqual(['1']);
    }));
});
