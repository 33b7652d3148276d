// Static checks of examples/. test/acceptance/examples.test.ts plays them.
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { files, root, textOf } from '../../scripts/sources.ts';
import { isAllowed } from '../sandbox/cluster/access.ts';
import { allExamples, grantedRules, objectsIn } from '../sandbox/examples/folder.ts';

const DEFAULT_RULES = grantedRules(objectsIn(join(root, 'docs/account.yaml')));
/** These depend on the router and on where Prometheus runs. */
const VARYING = ['httproutes', 'services/proxy'];

describe.each(allExamples())('examples/$name', ({ name, rbac, workflows }) => {
  const rules = grantedRules(rbac);

  test('is listed in the index, and releases on a push', () => {
    expect(textOf('examples/README.md')).toContain(`](${name}/`);
    expect(workflows.filter(({ on }) => 'push' in on)).toHaveLength(1);
  });

  test('grants what the default Role grants', () => {
    const requests = DEFAULT_RULES.flatMap(({ apiGroups: [group = ''], resources: [resource = ''], verbs }) =>
      VARYING.includes(resource) ? [] : verbs.map((verb) => ({ verb, group, resource, name: '', namespace: 'shop' })),
    );

    expect(requests.length).toBeGreaterThan(20);
    expect(requests.filter((request) => !isAllowed({ user: name, rules }, request))).toEqual([]);
  });

  test('has no wildcard, and proxies only to named Services', () => {
    expect(JSON.stringify(rules)).not.toContain('*');
    expect(rules.filter((rule) => rule.resources.includes('services/proxy') && !rule.resourceNames)).toEqual([]);
  });
});

describe.each(['gateway-api', 'ingress-nginx', 'istio', 'no-router'])('the tutorial %s', (name) => {
  const page = textOf(`docs/get-started/${name}.md`);

  test('uses files that exist', () => {
    const named = page.match(/examples\/[\w/-]+\.(?:ya?ml|sh)/g) ?? [];

    expect(named.length).toBeGreaterThan(2);
    expect(named.filter((file) => files(file).length === 0)).toEqual([]);
  });

  test('quotes the step of its example', () => {
    const unindented = (text: string): string => text.replaceAll(/^ +/gm, '');
    const [, step = 'no step'] = /^```yaml\n(- uses:.*?)^```$/ms.exec(page) ?? [];

    expect(unindented(textOf(`examples/${name}/workflows/release.yml`))).toContain(unindented(step));
  });
});
