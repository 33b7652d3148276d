import { describe, expect, test } from 'vitest';
import { listRepositoryFiles, readRepositoryFile } from '../../scripts/sources.ts';
import { routers } from '../../src/adapters/routers/index.ts';
import { ObjectCache } from '../../src/base/kube/objects.ts';
import type { ManagingTool } from '../../src/base/kube/owner.ts';
import { createObjectRef } from '../../src/base/kube/refs.ts';
import { buildIgnoreSnippet } from '../../src/preflight/rules/gitops/ignore-snippets.ts';
import { buildThreeStepPlan } from '../unit/core/rollout/plan.ts';

const PAGE = 'docs/guides/gitops.md';
const ROUTE = createObjectRef(
  { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' },
  'shop',
  'checkout',
);
/** The fields that the router changes in a route with one rule. The last test checks their format. */
const CHANGED_FIELDS = ['spec.rules[0].backendRefs[checkout-canary]', 'spec.rules[0].backendRefs[checkout].weight'];
const OWNERS: readonly ManagingTool[] = [
  { tool: 'argo-cd', name: 'checkout', namespace: null, applicationSet: null },
  { tool: 'kustomization', name: 'apps', namespace: 'flux-system', applicationSet: null },
  { tool: 'helm-release', name: 'checkout', namespace: 'shop', applicationSet: null },
];

const yamlBlocks = [...readRepositoryFile(PAGE).matchAll(/^```yaml\n([\s\S]*?)^```$/gm)].map(([, text = '']) =>
  text.trimEnd(),
);

describe(PAGE, () => {
  test.each(OWNERS)('the GitOps guide shows the snippet that the warning prints for $tool', (owner) => {
    expect(yamlBlocks).toContain(buildIgnoreSnippet(owner, ROUTE, CHANGED_FIELDS));
  });

  test('the GitOps guide shows the annotation for Config Sync', () => {
    const owner: ManagingTool = { tool: 'config-sync', name: null, namespace: null, applicationSet: null };

    expect(yamlBlocks).toContain(buildIgnoreSnippet(owner, ROUTE, CHANGED_FIELDS));
  });

  test('the GitOps guide shows no object snippet that the warning does not print', () => {
    const printed = OWNERS.map((owner) => buildIgnoreSnippet(owner, ROUTE, CHANGED_FIELDS));
    const objects = yamlBlocks.filter((block) => /^kind: /m.test(block));

    expect(objects.filter((block) => !printed.includes(block))).toEqual([]);
    expect(objects).toHaveLength(OWNERS.length);
  });

  test('only the GitOps guide mentions `ignoreDifferences` or `driftDetection`', () => {
    const others = listRepositoryFiles('README.md', 'docs/**/*.md').filter((file) => file !== PAGE);

    expect(others.filter((file) => /ignoreDifferences|driftDetection:/.test(readRepositoryFile(file)))).toEqual([]);
  });

  test('the GitOps guide is linked from the README and related pages', () => {
    const linkingPages = [
      'README.md',
      'docs/reference/preflight.md',
      'docs/operate/commands.md',
      'docs/routers/gateway-api.md',
    ];

    expect(linkingPages.filter((file) => !/\]\([\w./]*gitops\.md/.test(readRepositoryFile(file)))).toEqual([]);
  });

  test("the GitOps guide's snippets use the field paths that the router reports", () => {
    const rules = [{ backendRefs: [{ name: 'checkout', port: 80 }] }];
    const route = { apiVersion: ROUTE.apiVersion, kind: ROUTE.kind, metadata: { name: 'checkout' }, spec: { rules } };
    const key = `${ROUTE.apiVersion}/${ROUTE.kind}/shop/checkout`;
    const { target: planTarget } = buildThreeStepPlan();
    const target = { ...planTarget, service: 'checkout', canaryService: 'checkout-canary', routes: [ROUTE] };
    const cache = new ObjectCache({ objects: new Map([[key, route]]), lists: new Map() });
    const fields = routers
      .filter(({ kinds }) => kinds.some(({ kind }) => kind === ROUTE.kind))
      .map((router) => router.listWrittenFields(cache, target)[key]);

    expect(fields).toEqual([CHANGED_FIELDS]);
  });
});

test('a documented workflow that commits a release does not start itself again', () => {
  const commits = listRepositoryFiles('docs/guides/*.md', 'examples/**/*.yml').flatMap(
    (file) => readRepositoryFile(file).match(/git commit .*/g) ?? [],
  );

  expect(commits).not.toEqual([]);
  expect(commits.filter((command) => !command.includes('[skip ci]'))).toEqual([]);
});

test('every example of `until: verdict` has metrics and requires their analysis', () => {
  const blocks = listRepositoryFiles('README.md', 'docs/**/*.md').flatMap(
    (file) => readRepositoryFile(file).match(/^```yaml\n.*?^```$/gms) ?? [],
  );
  const files = listRepositoryFiles('examples/**/*.yml', 'examples/**/*.yaml').map((file) => readRepositoryFile(file));
  const gates = [...blocks, ...files].filter((text) => /until(: |=)verdict/.test(text));

  expect(gates).not.toEqual([]);
  expect(gates.filter((text) => !/require-analysis(: true|\n)/.test(text) || !/metrics[:=]/.test(text))).toEqual([]);
});
