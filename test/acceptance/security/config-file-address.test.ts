// A pull request can change the config file, so an address in it must never receive the workflow's secrets.
import { expect, test } from 'vitest';
import { buildRoutedService } from '../../sandbox/manifests.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { inTeam, type Team } from '../harness/team.ts';

const TEAM = { tool: 'apply', installed: buildRoutedService('web', '1'), inputs: { deployment: 'web' } } as const;
const RELEASE = { image: 'registry.example/web:2', metrics: '- preset: auto' };
const FROM_FILE = { prometheus: '', 'prometheus-headers': 'Authorization: Bearer made-up-token-12345' };

const countRequestsWith = ({ prometheus }: Team, header: string) =>
  prometheus.requests.filter(({ headers }) => header in headers).length;

test.each(['plan', 'run'])('`%s` rejects a token for an address from the config file', (command) =>
  inTeam(TEAM, async (team) => {
    team.writeConfigFile({ prometheus: team.prometheus.url });
    const release = await team.release({ ...RELEASE, ...FROM_FILE, command });

    expectStatus(release, 'rejected', 'invalid-config', 1);
    expectFinding(release, 'credentials-to-file-address', 'error');
    expect(countRequestsWith(team, 'authorization')).toBe(0);
  }),
);

test('`abort` ends a rollout without sending the token to an address from the config file', () =>
  inTeam(TEAM, async (team) => {
    expectStatus(await team.release({ ...RELEASE, weights: '20, 50', until: '20' }), 'paused', 'paused', 0);
    team.writeConfigFile({ prometheus: team.prometheus.url });
    const abort = await team.release({ ...FROM_FILE, command: 'abort' });

    expect(abort.outputs['reason-code']).toBe('aborted-by-user');
    expect(countRequestsWith(team, 'authorization')).toBe(0);
  }));

test('sends a tenant ID to an address from the config file', () =>
  inTeam(TEAM, async (team) => {
    team.writeConfigFile({ prometheus: team.prometheus.url });
    const plan = await team.release({
      ...RELEASE,
      command: 'plan',
      prometheus: '',
      'prometheus-headers': 'X-Scope-OrgID: shop',
    });

    expect(plan.code).toBe(0);
    expect(countRequestsWith(team, 'x-scope-orgid')).toBeGreaterThan(0);
  }));
