// Checks that the snippets that a reader copies from the docs work unchanged.
import { describe, expect, test } from 'vitest';
import { listRepositoryFiles, readRepositoryFile } from '../../scripts/sources.ts';
import { loadKubeconfig } from '../../src/base/kubeconfig/load.ts';
import {
  asYamlList,
  asYamlMap,
  documentedExamples,
  isCanaryRolloutAction,
  isYamlMap,
  listWorkflowUses,
  workflowFiles,
} from './examples.ts';

const documents = listRepositoryFiles('*.md', 'docs/**/*.md');
const readme = readRepositoryFile('README.md');

/** Matches commands that need a cluster. `kubectl kustomize` and `helm template` do not. */
const NEEDS_CLUSTER = /\b(?:kubectl(?! kustomize)|helm (?:upgrade|install))\b/;

describe('whole workflows in the documentation', () => {
  const wholeWorkflows = documentedExamples.filter(({ document }) => isYamlMap(asYamlMap(document)['jobs']));

  test('documented workflows pass `kubeconfig` to the action, because a hosted runner has none', () => {
    // `migrate` reads the workspace, unless it has `from: cluster`.
    const actionSteps = wholeWorkflows
      .flatMap(listWorkflowUses)
      .filter(
        (use) =>
          isCanaryRolloutAction(use.uses) && (use.with['command'] !== 'migrate' || use.with['from'] === 'cluster'),
      );

    expect(actionSteps.length).toBeGreaterThan(10);
    expect(actionSteps.filter((use) => !('kubeconfig' in use.with)).map(({ where }) => where)).toEqual([]);
  });

  test('documented workflows give kubectl and helm a kubeconfig', () => {
    const scripts = wholeWorkflows.flatMap(({ where, document }) =>
      Object.values(asYamlMap(asYamlMap(document)['jobs']))
        .flatMap((job) => asYamlList(asYamlMap(job)['steps']).map((step) => String(asYamlMap(step)['run'] ?? '')))
        .filter((run) => NEEDS_CLUSTER.test(run))
        .map((run) => ({ where, run })),
    );

    expect(scripts.map(({ where }) => where)).toContain('examples/monorepo/workflows/release.yml');
    expect(scripts.filter(({ run }) => !/--kubeconfig|> "\$KUBECONFIG"/.test(run)).map(({ where }) => where)).toEqual(
      [],
    );
  });

  test("the docs and this repository's workflows use the same version of actions/checkout", () => {
    const versions = [...workflowFiles, ...documents].flatMap((file) =>
      [...readRepositoryFile(file).matchAll(/actions\/checkout@.*/g)].map(([version]) => version),
    );

    expect(versions.length).toBeGreaterThan(10);
    expect([...new Set(versions)]).toHaveLength(1);
  });
});

describe('the quick start', () => {
  test('examples/kubeconfig.sh writes a kubeconfig that the action can load', () => {
    const [, template = ''] = /<<END\n([\s\S]*?)\nEND/.exec(readRepositoryFile('examples/kubeconfig.sh')) ?? [];
    const values: Readonly<Record<string, string>> = {
      server: 'https://203.0.113.7:6443',
      ca: Buffer.from('-----BEGIN CERTIFICATE-----').toString('base64'),
      token: 'a-token',
      namespace: 'shop',
    };
    const kubeconfig = template.replaceAll(/\$(\w+)/g, (_, name: string) => values[name] ?? '');
    const loaded = loadKubeconfig({ kubeconfig, contextName: null, env: {}, findProxy: () => null });

    expect(loaded).toMatchObject({ ok: true, value: { server: values['server'], namespace: 'shop' } });
  });
});

describe('the docs index', () => {
  const links = [...readRepositoryFile('docs/README.md').matchAll(/\[([^\]]+)\]\(([^)#]+)/g)].map(
    ([, text = '', page]) => ({
      text: text.toLowerCase(),
      page: `docs/${page}`,
    }),
  );

  test('the docs index is linked from the README, and links every page', () => {
    // The design decisions have their own index.
    const pages = listRepositoryFiles('docs/**/*.md').filter(
      (page) => !/^docs\/(README|decisions\/(?!README))/.test(page),
    );

    expect(readme).toContain('](docs/README.md)');
    expect(pages.length).toBeGreaterThan(20);
    expect(pages.filter((page) => !links.some((link) => link.page === page))).toEqual([]);
  });

  test.each([
    ['canary analysis', 'docs/concepts/canary-analysis.md'],
    ['success rate', 'docs/guides/thresholds.md'],
    ['notification', 'docs/guides/notifications.md'],
    ['shadow', 'docs/guides/header-routing.md'],
    ['soak', 'docs/guides/manual-approval.md'],
    ['manual approval', 'docs/guides/manual-approval.md'],
    ['kube-prometheus-stack', 'docs/get-started/plain-ingress.md'],
  ])('the docs index links the search term "%s" to %s', (term, page) => {
    expect(links.filter(({ text }) => text.includes(term)).map((link) => link.page)).toEqual([page]);
    expect(readRepositoryFile(page).toLowerCase()).toContain(term);
  });
});

test('the docs have no word in angle brackets that Markdown would hide as an HTML tag', () => {
  const stripCodeAndComments = (text: string): string =>
    text.replaceAll(/^ *```[\s\S]*?^ *```$|`[^`\n]*`|<!--[\s\S]*?-->/gm, '');
  const tags = documents.flatMap((file) =>
    [...stripCodeAndComments(readRepositoryFile(file)).matchAll(/<\/?([a-z][\w-]*)/g)].map(
      ([, tag]) => `${file}: ${tag}`,
    ),
  );

  expect(tags.filter((tag) => !/: (?:br|details|summary|sub|sup)$/.test(tag))).toEqual([]);
});
