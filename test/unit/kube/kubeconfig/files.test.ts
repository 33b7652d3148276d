import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { devNull, tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { type KubeconfigOptions, type LoadedKubeconfig, loadKubeconfig } from '../../../../src/kube/kubeconfig/load.ts';

const folders: string[] = [];
afterEach(() => {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
});

/** A folder with these files. */
const folderWith = (files: Readonly<Record<string, string | Buffer>>): string => {
  const folder = mkdtempSync(join(tmpdir(), 'canary-kubeconfig-'));
  folders.push(folder);
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
};

const load = (options: Partial<KubeconfigOptions>) =>
  loadKubeconfig({ kubeconfig: null, context: null, environment: {}, proxyFor: () => null, ...options });
const loaded = (options: Partial<KubeconfigOptions>): LoadedKubeconfig => {
  const result = load(options);
  if (!result.ok) throw new Error(result.problem.message);
  return result.value;
};
const refusal = (options: Partial<KubeconfigOptions>): string => {
  const result = load(options);
  return result.ok ? `connected to ${result.value.server}` : `${result.problem.rule}: ${result.problem.message}`;
};

const HEAD = 'apiVersion: v1\nkind: Config\n';
const cluster = (name: string, server: string): string =>
  `clusters:\n- name: ${name}\n  cluster:\n    server: https://${server}.example\n`;
const user = (name: string, fields: string): string => `users:\n- name: ${name}\n  user: ${fields}\n`;
const context = (name: string, namespace: string, to = 'c'): string =>
  `contexts:\n- name: ${name}\n  context: { cluster: ${to}, user: u, namespace: ${namespace} }\n`;
const current = (name: string): string => `current-context: ${name}\n`;
const whole = (tag: string, name = 'main', to = 'c'): string =>
  HEAD + cluster(to, tag) + user('u', `{ token: ${tag}-token }`) + context(name, tag, to) + current(name);

interface Case {
  readonly files: Readonly<Record<string, string>>;
  readonly list: readonly string[];
  readonly context?: string;
  readonly expected: readonly [server: string, namespace: string, token: string | null];
}

// What client-go v0.36.3 makes of the same files, printed by a program that calls clientcmd's default loading rules.
const CASES: Readonly<Record<string, Case>> = {
  'of two whole files the first counts': {
    files: { a: whole('a'), b: whole('b') },
    list: ['a', 'b'],
    expected: ['a', 'a', 'a-token'],
  },
  'a missing file is left out': { files: { b: whole('b') }, list: ['gone', 'b'], expected: ['b', 'b', 'b-token'] },
  'an empty file is left out': {
    files: { a: '', b: whole('b') },
    list: ['a', 'b'],
    expected: ['b', 'b', 'b-token'],
  },
  'a file with nothing but a comment is left out': {
    files: { a: '# nothing yet\n', b: whole('b') },
    list: ['a', 'b'],
    expected: ['b', 'b', 'b-token'],
  },
  'clusters, users and contexts may be in files of their own': {
    files: {
      a: HEAD + cluster('c', 'a'),
      b: HEAD + user('u', '{ token: t }'),
      c: context('main', 'shop') + current('main'),
    },
    list: ['a', 'b', 'c'],
    expected: ['a', 'shop', 't'],
  },
  'the first current context that is set counts': {
    files: { a: HEAD + context('one', 'one'), b: whole('b', 'two'), c: whole('c', 'three') },
    list: ['a', 'b', 'c'],
    expected: ['b', 'b', 'b-token'],
  },
  'an empty current context is none, and an entry of the first file counts all the same': {
    files: { a: whole('a', 'one').replace(current('one'), current('""')), b: whole('b', 'two') },
    list: ['a', 'b'],
    expected: ['a', 'b', 'a-token'],
  },
  'a current context may come before its context': {
    files: { a: HEAD + current('two'), b: whole('b', 'two') },
    list: ['a', 'b'],
    expected: ['b', 'b', 'b-token'],
  },
  'entries of one name are not mixed': {
    files: { a: HEAD + user('u', '{ username: x, password: z }'), b: whole('b') },
    list: ['a', 'b'],
    expected: ['b', 'b', null],
  },
  'a context may lead to the cluster of another file': {
    files: { a: HEAD + context('main', 'near', 'far') + current('main'), b: whole('b', 'main', 'far') },
    list: ['a', 'b'],
    expected: ['b', 'near', 'b-token'],
  },
  'the context that is asked for wins': {
    files: { a: whole('a', 'one'), b: whole('b', 'two', 'd') },
    list: ['a', 'b'],
    context: 'two',
    expected: ['b', 'b', 'a-token'],
  },
  'the last of two equal keys counts': {
    files: { a: whole('a').replace('{ token: a-token }', '{ token: a-token, token: b-token }') },
    list: ['a'],
    expected: ['a', 'a', 'b-token'],
  },
  'the first of two documents counts': {
    files: { a: `${whole('a')}---\n${whole('b')}` },
    list: ['a'],
    expected: ['a', 'a', 'a-token'],
  },
  'one cluster and one user need neither names nor a context': {
    files: { a: `${HEAD}clusters:\n- cluster: { server: "https://a.example" }\nusers:\n- user: { token: t }\n` },
    list: ['a'],
    expected: ['a', 'default', 't'],
  },
  'an indent of all lines is none, whatever comes first': {
    files: {
      a: `  ${(cluster('c', 'a') + context('main', 'a') + user('u', '{ token: t }') + current('main')).replaceAll('\n', '\n  ')}`,
    },
    list: ['a'],
    expected: ['a', 'a', 't'],
  },
  'lists may be null': {
    files: { a: `${HEAD}clusters: null\nusers: null\ncontexts: null\npreferences: {}\n`, b: whole('b') },
    list: ['a', 'b'],
    expected: ['b', 'b', 'b-token'],
  },
};

describe('the files of $KUBECONFIG are read as kubectl reads them', () => {
  test.each(Object.entries(CASES))('%s', (_name, { files, list, context: wanted = null, expected }) => {
    const folder = folderWith(files);
    const KUBECONFIG = list.map((name) => join(folder, name)).join(delimiter);
    const { server, namespace, config } = loaded({ environment: { KUBECONFIG }, context: wanted });

    expect([server, namespace, config.getCurrentUser()?.token || null]).toEqual([
      `https://${expected[0]}.example`,
      ...expected.slice(1),
    ]);
  });

  test('and a path in them is relative to its own file, as is the command of a plugin that has a slash', () => {
    const files = { 'y/b': whole('b'), 'x/a': HEAD + user('u', '{ exec: { command: ./bin/login } }') };
    const folder = folderWith({ ...files, 'x/c': HEAD + user('u', '{ exec: { command: login } }') });
    const commandWith = (name: string): unknown => {
      const KUBECONFIG = [join(folder, 'x', name), join(folder, 'y/b')].join(delimiter);
      const { renewableCredential } = loaded({ environment: { KUBECONFIG } });
      return renewableCredential?.kind === 'exec' ? renewableCredential.command : renewableCredential;
    };

    expect(commandWith('a')).toBe(join(folder, 'x/bin/login'));
    expect(commandWith('c')).toBe('login');
  });
});

describe('where a kubeconfig comes from', () => {
  const pod = { KUBERNETES_SERVICE_HOST: '10.0.0.1', KUBERNETES_SERVICE_PORT: '443' };
  const mounted = { token: 'pod-token', namespace: 'runners\n', 'ca.crt': 'x' };
  const home = { '.kube/config': whole('home') };

  test('in a pod: the input, $KUBECONFIG, ~/.kube/config, and only then the own cluster of the pod', () => {
    const serviceAccount = folderWith(mounted);
    const folder = folderWith({ ...home, file: whole('file') });
    const environment = { ...pod, HOME: folder, KUBECONFIG: join(folder, 'file') };
    const origins = [
      loaded({ serviceAccount, environment, kubeconfig: whole('input') }),
      loaded({ serviceAccount, environment }),
      loaded({ serviceAccount, environment: { ...environment, KUBECONFIG: '' } }),
      loaded({ serviceAccount, environment: pod }),
    ].map(({ origin, server }) => [origin, server]);

    expect(origins).toEqual([
      ['the kubeconfig input', 'https://input.example'],
      ['$KUBECONFIG', 'https://file.example'],
      ['~/.kube/config', 'https://home.example'],
      ["the runner pod's ServiceAccount", 'https://10.0.0.1'],
    ]);
  });

  test('a ~/.kube/config that chooses no context leaves the pod its own cluster, as with kubectl', () => {
    const serviceAccount = folderWith(mounted);
    const HOME = folderWith({ '.kube/config': whole('home').replace(current('main'), '') });

    expect(loaded({ serviceAccount, environment: { ...pod, HOME } }).namespace).toBe('runners');
    expect(loaded({ serviceAccount, environment: { ...pod, HOME }, context: 'main' }).namespace).toBe('home');
    expect(refusal({ environment: { HOME } })).toMatch(/^kubeconfig-no-context: .*: main$/);
  });

  test.each<[string, Readonly<Record<string, string>>, RegExp]>([
    ['is missing', {}, /^kubeconfig-missing: /],
    ['is empty', { file: '' }, /^kubeconfig-wrong-content: .*empty/],
    ['is broken', { file: `${HEAD}clusters: [` }, /^kubeconfig-unreadable: .*\$KUBECONFIG.*line 3/],
  ])('a file of $KUBECONFIG that %s never makes a release go to the own cluster of the pod', (_name, files, words) => {
    const serviceAccount = folderWith(mounted);
    const environment = { ...pod, KUBECONFIG: join(folderWith(files), 'file') };

    expect(refusal({ serviceAccount, environment })).toMatch(words);
  });

  test('KUBECONFIG=/dev/null asks for the own cluster of the pod', () => {
    const environment = { ...pod, HOME: folderWith(home), KUBECONFIG: devNull };

    expect(loaded({ serviceAccount: folderWith(mounted), environment }).server).toBe('https://10.0.0.1');
    expect(refusal({ environment: { KUBECONFIG: devNull } })).toContain('kubeconfig-missing');
  });

  test('a file that is there and cannot be read is told, and not passed over', () => {
    const HOME = folderWith({ '.kube/config/file': '' });

    expect(refusal({ environment: { HOME } })).toMatch(/^kubeconfig-unreadable: Cannot read ~\/\.kube\/config.*EISDIR/);
  });

  test.each(['~/.kube/config', '$HOME/.kube/config', `\${HOME}/.kube/config`])(
    'no shell expands %s in a workflow, so that we do',
    (path) => {
      const environment = { HOME: folderWith(home) };

      expect(loaded({ environment, kubeconfig: path }).server).toBe('https://home.example');
      expect(loaded({ environment, kubeconfig: `"${path}"` }).server).toBe('https://home.example');
      expect(loaded({ environment: { ...environment, KUBECONFIG: `gone${delimiter}${path}` } }).server).toBe(
        'https://home.example',
      );
    },
  );

  test('a secret in $KUBECONFIG, or in base64 in a file, is read too', () => {
    const text = whole('a');
    const folder = folderWith({
      coded: Buffer.from(text).toString('base64'),
      wide: Buffer.from(`\uFEFF${text}`, 'utf16le'),
    });

    for (const KUBECONFIG of [
      text,
      Buffer.from(text).toString('base64'),
      join(folder, 'coded'),
      join(folder, 'wide'),
    ]) {
      expect(loaded({ environment: { KUBECONFIG } }).server).toBe('https://a.example');
    }
  });
});

test('the name of a variable is what it holds, and is told how a workflow writes it where it holds nothing', () => {
  const environment = { KUBE_CONFIG_DATA: whole('a') };

  for (const kubeconfig of ['$KUBE_CONFIG_DATA', `\${KUBE_CONFIG_DATA}`])
    expect(loaded({ kubeconfig, environment }).server).toBe('https://a.example');
  expect(refusal({ kubeconfig: '$KUBE_CONFIG' })).toContain(`Use \`\${{ secrets.NAME }}\``);
});

test('the only context is meant where none is current', () => {
  const kubeconfig = HEAD + cluster('c', 'a') + user('u', '{ token: t }') + context('main', 'a', 'c');

  expect(loaded({ kubeconfig }).server).toBe('https://a.example');
});

test('a kubeconfig without a context is told to be one, for there is none to choose', () => {
  expect(refusal({ kubeconfig: HEAD + cluster('c', 'a') })).toContain('base64 -w0');
});

test('the Secret of a service account is told to be no kubeconfig, without a word of it', () => {
  const secret = 'apiVersion: v1\nkind: Secret\ndata:\n  token: c2VjcmV0LXNlY3JldA==\n';

  expect(refusal({ kubeconfig: secret })).toMatch(/^kubeconfig-wrong-content: .*Secret/);
  expect(refusal({ kubeconfig: secret })).not.toContain('c2VjcmV0');
});

test.each(['contexts:\n- name: prod\n', 'contexts:\n- name: prod\n  cont'])(
  'a kubeconfig that ends within its contexts is told to be cut off, and none is offered: %j',
  (end) => {
    expect(refusal({ kubeconfig: HEAD + cluster('c', 'a') + end })).toContain('may be truncated');
  },
);

test('a token that is still in base64 is told so, and not shown', () => {
  const token = Buffer.from('eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJkZXBsb3kifQ.c2lnbmF0dXJl').toString('base64');
  const message = refusal({ kubeconfig: whole('a').replace('a-token', token) });

  expect(message).toMatch(/^kubeconfig-credentials: .*base64 --decode/);
  expect(message).not.toContain(token);
});

test('a letter in an older encoding does no harm', () => {
  const folder = folderWith({ config: Buffer.from(`# für die Läden\n${whole('a')}`, 'latin1') });

  expect(loaded({ kubeconfig: join(folder, 'config') }).server).toBe('https://a.example');
});

test('a kubeconfig that was printed without its credentials says how to print them, if they are needed', () => {
  const unverified = (text: string): string =>
    text.replace('    server:', '    insecure-skip-tls-verify: true\n    server:');
  const authority = whole('a').replace('    server:', '    certificate-authority-data: DATA+OMITTED\n    server:');

  for (const fields of ['{ token: REDACTED }', '{ client-key-data: DATA+OMITTED }']) {
    expect(refusal({ kubeconfig: whole('a').replace('{ token: a-token }', fields) })).toContain('--raw');
  }
  expect(refusal({ kubeconfig: authority })).toContain('--raw');
  expect(loaded({ kubeconfig: unverified(authority) }).server).toBe('https://a.example');
});

test('names are listed where the kubeconfig is sound, and only there', () => {
  const odd = `${HEAD}${cluster('c', 'a')}contexts:\n- name: 7aKsecretsecretsecret\n`;

  expect(refusal({ kubeconfig: whole('a'), context: 'x' })).toMatch(/^kubeconfig-unknown-context: .*"x".*main/);
  expect(refusal({ kubeconfig: odd })).not.toContain('7aKsecret');
});
