// Static checks of examples/. test/acceptance/examples/examples.test.ts runs the examples.
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { listRepositoryFiles, REPOSITORY_ROOT, readRepositoryFile } from '../../scripts/sources.ts';
import { isAllowedByRbac } from '../sandbox/cluster/access.ts';
import { listGrantedRules, readAllExamples, readYamlObjects } from '../sandbox/examples/folder.ts';

const DEFAULT_RULES = listGrantedRules(readYamlObjects(join(REPOSITORY_ROOT, 'docs/account.yaml')));
/** These resources depend on the router and on where Prometheus runs. */
const SETUP_SPECIFIC_RESOURCES = ['httproutes', 'services/proxy'];

describe.each(readAllExamples())('examples/$name', ({ name, rbac, workflows }) => {
  const rules = listGrantedRules(rbac);

  test('the example is listed in the index, and has one workflow that runs on a push', () => {
    expect(readRepositoryFile('examples/README.md')).toContain(`](${name}/`);
    expect(workflows.filter(({ on }) => 'push' in on)).toHaveLength(1);
  });

  test("the example's RBAC grants the permissions of the default Role", () => {
    const requests = DEFAULT_RULES.flatMap(({ apiGroups: [group = ''], resources: [resource = ''], verbs }) =>
      SETUP_SPECIFIC_RESOURCES.includes(resource)
        ? []
        : verbs.map((verb) => ({ verb, group, resource, name: '', namespace: 'shop' })),
    );

    expect(requests.length).toBeGreaterThan(20);
    expect(requests.filter((request) => !isAllowedByRbac({ user: name, rules }, request))).toEqual([]);
  });

  test("the example's RBAC has no wildcard, and allows proxying only to named Services", () => {
    expect(JSON.stringify(rules)).not.toContain('*');
    expect(rules.filter((rule) => rule.resources.includes('services/proxy') && !rule.resourceNames)).toEqual([]);
  });
});

describe('the tutorial of examples/ingress-nginx', () => {
  const page = readRepositoryFile('examples/ingress-nginx/README.md');

  test('the tutorial refers only to example files that exist', () => {
    const referencedFiles = page.match(/examples\/[\w/-]+\.(?:ya?ml|sh)/g) ?? [];

    expect(referencedFiles.length).toBeGreaterThan(2);
    expect(referencedFiles.filter((file) => listRepositoryFiles(file).length === 0)).toEqual([]);
  });

  test('the tutorial quotes the workflow step of its example', () => {
    const removeIndentation = (text: string): string => text.replaceAll(/^ +/gm, '');
    const [, step = 'no step'] = /^```yaml\n(- uses:.*?)^```$/ms.exec(page) ?? [];

    expect(removeIndentation(readRepositoryFile('examples/ingress-nginx/workflows/release.yml'))).toContain(
      removeIndentation(step),
    );
  });
});
