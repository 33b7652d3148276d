import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { devNull, tmpdir } from 'node:os';
import { delimiter, dirname, join, sep } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { type KubeconfigOptions, type LoadedKubeconfig, loadKubeconfig } from '../../../../src/base/kubeconfig/load.ts';

const folders: string[] = [];
afterEach(() => {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
});

/** Creates a temporary folder with these files. */
const createFolderWithFiles = (files: Readonly<Record<string, string | Buffer>>): string => {
  const folder = mkdtempSync(join(tmpdir(), 'canary-kubeconfig-'));
  folders.push(folder);
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
};

const tryLoadKubeconfig = (options: Partial<KubeconfigOptions>) =>
  loadKubeconfig({ kubeconfig: null, contextName: null, env: {}, findProxy: () => null, ...options });
const loadValidKubeconfig = (options: Partial<KubeconfigOptions>): LoadedKubeconfig => {
  const result = tryLoadKubeconfig(options);
  if (!result.ok) throw new Error(result.problem.message);
  return result.value;
};
const getLoadError = (options: Partial<KubeconfigOptions>): string => {
  const result = tryLoadKubeconfig(options);
  return result.ok ? `connected to ${result.value.server}` : `${result.problem.rule}: ${result.problem.message}`;
};

const KUBECONFIG_HEADER = 'apiVersion: v1\nkind: Config\n';
const buildClustersYaml = (name: string, server: string): string =>
  `clusters:\n- name: ${name}\n  cluster:\n    server: https://${server}.example\n`;
const buildUsersYaml = (name: string, fields: string): string => `users:\n- name: ${name}\n  user: ${fields}\n`;
const buildContextsYaml = (name: string, namespace: string, clusterName = 'c'): string =>
  `contexts:\n- name: ${name}\n  context: { cluster: ${clusterName}, user: u, namespace: ${namespace} }\n`;
const buildCurrentContextYaml = (name: string): string => `current-context: ${name}\n`;
const buildFullKubeconfig = (tag: string, name = 'main', clusterName = 'c'): string =>
  KUBECONFIG_HEADER +
  buildClustersYaml(clusterName, tag) +
  buildUsersYaml('u', `{ token: ${tag}-token }`) +
  buildContextsYaml(name, tag, clusterName) +
  buildCurrentContextYaml(name);

interface MergeCase {
  readonly files: Readonly<Record<string, string>>;
  readonly list: readonly string[];
  readonly context?: string;
  readonly expected: readonly [server: string, namespace: string, token: string | null];
}

// The expected values come from client-go v0.36.3, printed by a program that loads the same files with clientcmd's
// default rules.
const MERGE_CASES: Readonly<Record<string, MergeCase>> = {
  'the first of two complete files wins': {
    files: { a: buildFullKubeconfig('a'), b: buildFullKubeconfig('b') },
    list: ['a', 'b'],
    expected: ['a', 'a', 'a-token'],
  },
  'a missing file is skipped': {
    files: { b: buildFullKubeconfig('b') },
    list: ['gone', 'b'],
    expected: ['b', 'b', 'b-token'],
  },
  'an empty file is skipped': {
    files: { a: '', b: buildFullKubeconfig('b') },
    list: ['a', 'b'],
    expected: ['b', 'b', 'b-token'],
  },
  'a file with only a comment is skipped': {
    files: { a: '# nothing yet\n', b: buildFullKubeconfig('b') },
    list: ['a', 'b'],
    expected: ['b', 'b', 'b-token'],
  },
  'clusters, users and contexts may be in separate files': {
    files: {
      a: KUBECONFIG_HEADER + buildClustersYaml('c', 'a'),
      b: KUBECONFIG_HEADER + buildUsersYaml('u', '{ token: t }'),
      c: buildContextsYaml('main', 'shop') + buildCurrentContextYaml('main'),
    },
    list: ['a', 'b', 'c'],
    expected: ['a', 'shop', 't'],
  },
  'the first current-context that is set wins': {
    files: {
      a: KUBECONFIG_HEADER + buildContextsYaml('one', 'one'),
      b: buildFullKubeconfig('b', 'two'),
      c: buildFullKubeconfig('c', 'three'),
    },
    list: ['a', 'b', 'c'],
    expected: ['b', 'b', 'b-token'],
  },
  'an empty current-context is ignored, but the first file’s entries still win': {
    files: {
      a: buildFullKubeconfig('a', 'one').replace(buildCurrentContextYaml('one'), buildCurrentContextYaml('""')),
      b: buildFullKubeconfig('b', 'two'),
    },
    list: ['a', 'b'],
    expected: ['a', 'b', 'a-token'],
  },
  'current-context may be in an earlier file than its context': {
    files: { a: KUBECONFIG_HEADER + buildCurrentContextYaml('two'), b: buildFullKubeconfig('b', 'two') },
    list: ['a', 'b'],
    expected: ['b', 'b', 'b-token'],
  },
  'entries with the same name are not merged': {
    files: { a: KUBECONFIG_HEADER + buildUsersYaml('u', '{ username: x, password: z }'), b: buildFullKubeconfig('b') },
    list: ['a', 'b'],
    expected: ['b', 'b', null],
  },
  'a context may refer to a cluster in another file': {
    files: {
      a: KUBECONFIG_HEADER + buildContextsYaml('main', 'near', 'far') + buildCurrentContextYaml('main'),
      b: buildFullKubeconfig('b', 'main', 'far'),
    },
    list: ['a', 'b'],
    expected: ['b', 'near', 'b-token'],
  },
  'an explicitly requested context wins': {
    files: { a: buildFullKubeconfig('a', 'one'), b: buildFullKubeconfig('b', 'two', 'd') },
    list: ['a', 'b'],
    context: 'two',
    expected: ['b', 'b', 'a-token'],
  },
  'the last of two duplicate keys wins': {
    files: { a: buildFullKubeconfig('a').replace('{ token: a-token }', '{ token: a-token, token: b-token }') },
    list: ['a'],
    expected: ['a', 'a', 'b-token'],
  },
  'the first of two YAML documents wins': {
    files: { a: `${buildFullKubeconfig('a')}---\n${buildFullKubeconfig('b')}` },
    list: ['a'],
    expected: ['a', 'a', 'a-token'],
  },
  'one cluster and one user need neither names nor a context': {
    files: {
      a: `${KUBECONFIG_HEADER}clusters:\n- cluster: { server: "https://a.example" }\nusers:\n- user: { token: t }\n`,
    },
    list: ['a'],
    expected: ['a', 'default', 't'],
  },
  'a uniform indent is ignored, whichever key comes first': {
    files: {
      a: `  ${(buildClustersYaml('c', 'a') + buildContextsYaml('main', 'a') + buildUsersYaml('u', '{ token: t }') + buildCurrentContextYaml('main')).replaceAll('\n', '\n  ')}`,
    },
    list: ['a'],
    expected: ['a', 'a', 't'],
  },
  'lists may be null': {
    files: {
      a: `${KUBECONFIG_HEADER}clusters: null\nusers: null\ncontexts: null\npreferences: {}\n`,
      b: buildFullKubeconfig('b'),
    },
    list: ['a', 'b'],
    expected: ['b', 'b', 'b-token'],
  },
};

describe('merging the files of $KUBECONFIG', () => {
  test.each(Object.entries(MERGE_CASES))(
    'loads $KUBECONFIG as kubectl does: %s',
    (_name, { files, list, context: contextName = null, expected }) => {
      const folder = createFolderWithFiles(files);
      const KUBECONFIG = list.map((name) => join(folder, name)).join(delimiter);
      const { server, namespace, config } = loadValidKubeconfig({ env: { KUBECONFIG }, contextName });

      expect([server, namespace, config.getCurrentUser()?.token || null]).toEqual([
        `https://${expected[0]}.example`,
        ...expected.slice(1),
      ]);
    },
  );

  test('resolves a plugin command with a slash relative to the kubeconfig file that defines it', () => {
    const files = {
      'y/b': buildFullKubeconfig('b'),
      'x/a': KUBECONFIG_HEADER + buildUsersYaml('u', `{ exec: { command: .${sep}bin${sep}login } }`),
    };
    const folder = createFolderWithFiles({
      ...files,
      'x/c': KUBECONFIG_HEADER + buildUsersYaml('u', '{ exec: { command: login } }'),
    });
    const resolvePluginCommand = (name: string): unknown => {
      const KUBECONFIG = [join(folder, 'x', name), join(folder, 'y/b')].join(delimiter);
      const { renewableCredential } = loadValidKubeconfig({ env: { KUBECONFIG } });
      return renewableCredential?.kind === 'exec' ? renewableCredential.command : renewableCredential;
    };

    expect(resolvePluginCommand('a')).toBe(join(folder, 'x/bin/login'));
    expect(resolvePluginCommand('c')).toBe('login');
  });
});

describe('kubeconfig sources', () => {
  const podEnvironment = { KUBERNETES_SERVICE_HOST: '10.0.0.1', KUBERNETES_SERVICE_PORT: '443' };
  const serviceAccountFiles = { token: 'pod-token', namespace: 'runners\n', 'ca.crt': 'x' };
  const homeFiles = { '.kube/config': buildFullKubeconfig('home') };

  test("prefers the input, then $KUBECONFIG, then ~/.kube/config, then the pod's ServiceAccount", () => {
    const serviceAccountDir = createFolderWithFiles(serviceAccountFiles);
    const folder = createFolderWithFiles({ ...homeFiles, file: buildFullKubeconfig('file') });
    const env = { ...podEnvironment, HOME: folder, KUBECONFIG: join(folder, 'file') };
    const origins = [
      loadValidKubeconfig({ serviceAccountDir, env, kubeconfig: buildFullKubeconfig('input') }),
      loadValidKubeconfig({ serviceAccountDir, env }),
      loadValidKubeconfig({ serviceAccountDir, env: { ...env, KUBECONFIG: '' } }),
      loadValidKubeconfig({ serviceAccountDir, env: podEnvironment }),
    ].map(({ sourceDescription, server }) => [sourceDescription, server]);

    expect(origins).toEqual([
      ['the kubeconfig input', 'https://input.example'],
      ['$KUBECONFIG', 'https://file.example'],
      ['~/.kube/config', 'https://home.example'],
      ["the runner pod's ServiceAccount", 'https://10.0.0.1'],
    ]);
  });

  test('uses the in-cluster config if ~/.kube/config has no current context, as kubectl does', () => {
    const serviceAccountDir = createFolderWithFiles(serviceAccountFiles);
    const HOME = createFolderWithFiles({
      '.kube/config': buildFullKubeconfig('home').replace(buildCurrentContextYaml('main'), ''),
    });

    expect(loadValidKubeconfig({ serviceAccountDir, env: { ...podEnvironment, HOME } }).namespace).toBe('runners');
    expect(
      loadValidKubeconfig({ serviceAccountDir, env: { ...podEnvironment, HOME }, contextName: 'main' }).namespace,
    ).toBe('home');
    expect(getLoadError({ env: { HOME } })).toMatch(/^kubeconfig-no-context: .*: main$/);
  });

  test.each<[string, Readonly<Record<string, string>>, RegExp]>([
    ['is missing', {}, /^kubeconfig-missing: /],
    ['is empty', { file: '' }, /^kubeconfig-wrong-content: .*empty/],
    ['is invalid YAML', { file: `${KUBECONFIG_HEADER}clusters: [` }, /^kubeconfig-unreadable: .*\$KUBECONFIG.*line 3/],
  ])('does not fall back to the in-cluster config if the $KUBECONFIG file %s', (_name, files, pattern) => {
    const serviceAccountDir = createFolderWithFiles(serviceAccountFiles);
    const env = { ...podEnvironment, KUBECONFIG: join(createFolderWithFiles(files), 'file') };

    expect(getLoadError({ serviceAccountDir, env })).toMatch(pattern);
  });

  test('KUBECONFIG=/dev/null selects the in-cluster config', () => {
    const env = { ...podEnvironment, HOME: createFolderWithFiles(homeFiles), KUBECONFIG: devNull };

    expect(loadValidKubeconfig({ serviceAccountDir: createFolderWithFiles(serviceAccountFiles), env }).server).toBe(
      'https://10.0.0.1',
    );
    expect(getLoadError({ env: { KUBECONFIG: devNull } })).toContain('kubeconfig-missing');
  });

  test('reports an unreadable ~/.kube/config instead of skipping it', () => {
    const HOME = createFolderWithFiles({ '.kube/config/file': '' });

    expect(getLoadError({ env: { HOME } })).toMatch(/^kubeconfig-unreadable: Cannot read ~\/\.kube\/config.*EISDIR/);
  });

  test('expands `~` in a kubeconfig path', () => {
    const env = { HOME: createFolderWithFiles(homeFiles) };
    const KUBECONFIG = `gone${delimiter}~/.kube/config`;

    expect(loadValidKubeconfig({ env, kubeconfig: '~/.kube/config' }).server).toBe('https://home.example');
    expect(loadValidKubeconfig({ env: { ...env, KUBECONFIG } }).server).toBe('https://home.example');
  });

  test.each(['$HOME/.kube/config', `\${HOME}/.kube/config`, '$KUBE_CONFIG_DATA', `\${KUBE_CONFIG_DATA}`])(
    'does not expand the variable in `kubeconfig: %s`, and suggests an expression',
    (kubeconfig) => {
      const env = { HOME: createFolderWithFiles(homeFiles), KUBE_CONFIG_DATA: buildFullKubeconfig('a') };

      expect(getLoadError({ kubeconfig, env })).toMatch(/^kubeconfig-missing: .*\$\{\{ env\.NAME \}\}/);
    },
  );

  test('rejects a list of paths in the input, and names $KUBECONFIG', () => {
    const path = join(createFolderWithFiles({ a: buildFullKubeconfig('a') }), 'a');

    expect(getLoadError({ kubeconfig: path + delimiter + path })).toMatch(/^kubeconfig-missing: .*\$KUBECONFIG/);
  });

  test.each(['utf8', 'base64'] as const)('rejects content in $KUBECONFIG as %s, and names the input', (encoding) => {
    const result = tryLoadKubeconfig({ env: { KUBECONFIG: Buffer.from(buildFullKubeconfig('a')).toString(encoding) } });

    expect(result).toMatchObject({
      problem: { rule: 'kubeconfig-unreadable', advice: expect.stringContaining('kubeconfig: $') },
    });
    expect(JSON.stringify(result)).not.toContain('a-token');
  });
});

describe('the content of a kubeconfig file', () => {
  const text = buildFullKubeconfig('a');
  const loadFile = (config: string | Buffer): string =>
    getLoadError({ kubeconfig: join(createFolderWithFiles({ config }), 'config') });

  test.each<[string, string | Buffer]>([
    ['UTF-8 with a byte-order mark and CRLF', `\uFEFF${text.replaceAll('\n', '\r\n')}`],
    ['UTF-16 with a byte-order mark', Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ])('is read from %s', (_name, content) => {
    expect(loadFile(content)).toBe('connected to https://a.example');
  });

  test.each<[string, string | Buffer, RegExp]>([
    ['base64', Buffer.from(text).toString('base64'), /still in base64/],
    ['Latin-1', Buffer.from(text.replace('a-token', 'a-token-für'), 'latin1'), /not UTF-8 \(line 9 /],
    ['the output of Terraform', `<<EOT\n${text}\nEOT\n`, /-raw/],
    ['a Markdown fence', `\`\`\`yaml\n${text}\`\`\`\n`, /line 1.*fence/],
  ])('is rejected without its token if it is %s', (_name, content, cause) => {
    expect(loadFile(content)).toMatch(/^kubeconfig-unreadable: /);
    expect(loadFile(content)).toMatch(cause);
    expect(loadFile(content)).not.toContain('a-token');
  });
});

test.each([
  ['gcp', 'gke-gcloud-auth-plugin'],
  ['azure', 'kubelogin'],
])('rejects the auth provider %s, and names %s', (name, plugin) => {
  const user = `{ auth-provider: { name: ${name}, config: { access-token: s3cr3t, cmd-args: s3cr3t } } }`;
  const message = getLoadError({ kubeconfig: buildFullKubeconfig('a').replace('{ token: a-token }', user) });

  expect(message).toMatch(new RegExp(`^kubeconfig-credentials: .*${plugin}`));
  expect(message).not.toContain('s3cr3t');
});

test('rejects a token with the prefix `Bearer`, but not one that starts with `bearer-`', () => {
  const loadToken = (token: string): string =>
    getLoadError({ kubeconfig: buildFullKubeconfig('a').replace('a-token', token) });

  expect(loadToken('Bearer s3cr3t')).toMatch(/^kubeconfig-credentials: (?!.*s3cr3t).*Bearer/);
  expect(loadToken('bearer-s3cr3t')).toBe('connected to https://a.example');
});

test("uses a kubeconfig's only context if none is current", () => {
  const kubeconfig =
    KUBECONFIG_HEADER +
    buildClustersYaml('c', 'a') +
    buildUsersYaml('u', '{ token: t }') +
    buildContextsYaml('main', 'a', 'c');

  expect(loadValidKubeconfig({ kubeconfig }).server).toBe('https://a.example');
});

test('suggests storing the kubeconfig in base64 if it has no contexts', () => {
  expect(getLoadError({ kubeconfig: KUBECONFIG_HEADER + buildClustersYaml('c', 'a') })).toContain('base64 -w0');
});

test("rejects a ServiceAccount's Secret given as the kubeconfig, without quoting its token", () => {
  const secret = 'apiVersion: v1\nkind: Secret\ndata:\n  token: c2VjcmV0LXNlY3JldA==\n';

  expect(getLoadError({ kubeconfig: secret })).toMatch(/^kubeconfig-wrong-content: .*Secret/);
  expect(getLoadError({ kubeconfig: secret })).not.toContain('c2VjcmV0');
});

test.each(['contexts:\n- name: prod\n', 'contexts:\n- name: prod\n  cont'])(
  'reports a kubeconfig that ends inside `contexts` as possibly truncated: %j',
  (ending) => {
    expect(getLoadError({ kubeconfig: KUBECONFIG_HEADER + buildClustersYaml('c', 'a') + ending })).toContain(
      'may be truncated',
    );
  },
);

test('reports a token that is still base64-encoded, without quoting it', () => {
  const token = Buffer.from('eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJkZXBsb3kifQ.c2lnbmF0dXJl').toString('base64');
  const message = getLoadError({ kubeconfig: buildFullKubeconfig('a').replace('a-token', token) });

  expect(message).toMatch(/^kubeconfig-credentials: .*base64 --decode/);
  expect(message).not.toContain(token);
});

test("suggests `--raw` if a kubeconfig's required credentials are REDACTED or DATA+OMITTED", () => {
  const withInsecureTls = (text: string): string =>
    text.replace('    server:', '    insecure-skip-tls-verify: true\n    server:');
  const kubeconfigWithOmittedCa = buildFullKubeconfig('a').replace(
    '    server:',
    '    certificate-authority-data: DATA+OMITTED\n    server:',
  );

  for (const fields of ['{ token: REDACTED }', '{ client-key-data: DATA+OMITTED }']) {
    expect(getLoadError({ kubeconfig: buildFullKubeconfig('a').replace('{ token: a-token }', fields) })).toContain(
      '--raw',
    );
  }
  expect(getLoadError({ kubeconfig: kubeconfigWithOmittedCa })).toContain('--raw');
  expect(loadValidKubeconfig({ kubeconfig: withInsecureTls(kubeconfigWithOmittedCa) }).server).toBe(
    'https://a.example',
  );
});

test('lists context names in an error only if the kubeconfig is well formed', () => {
  const malformed = `${KUBECONFIG_HEADER}${buildClustersYaml('c', 'a')}contexts:\n- name: 7aKsecretsecretsecret\n`;

  expect(getLoadError({ kubeconfig: buildFullKubeconfig('a'), contextName: 'x' })).toMatch(
    /^kubeconfig-unknown-context: .*"x".*main/,
  );
  expect(getLoadError({ kubeconfig: malformed })).not.toContain('7aKsecret');
});
