// The `kubeconfig` subcommand wraps a ServiceAccount token in a kubeconfig for CI. The token comes from kubectl,
// because this tool's client never reads Secret data.
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { loadKubeconfig } from '../../../base/kubeconfig/load.ts';
import { buildKubeconfigRejection } from '../../../base/model/rejection.ts';
import { decodeText } from '../../../base/util/decode-text.ts';
import { getErrorMessage } from '../../../base/util/format.ts';
import { EXIT_CODES } from '../exit-codes.ts';
import type { CliContext } from '../subcommand.ts';
import { CI_SERVICE_ACCOUNT } from './service-account.ts';
import { printWhySubcommandStopped } from './shared.ts';

export const formatGetTokenCommand = (kubectl: string): string =>
  `${kubectl} get secret ${CI_SERVICE_ACCOUNT} -o go-template='{{.data.token | base64decode}}'`;

const PRIVATE_HOST_PATTERN =
  /^(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1\]|10\.[\d.]+|192\.168\.[\d.]+|172\.(1[6-9]|2\d|3[01])\.[\d.]+)$/;

export const printKubeconfig = async (cli: CliContext): Promise<number> => {
  const { inputs, env, log } = cli.run;
  const { kubeconfig = null, context = null, namespace } = inputs.values;
  const piped = process.stdin.isTTY ? null : decodeText(await buffer(process.stdin));
  const token = piped?.ok === true ? piped.value.trim() : '';
  if (!/^[\w.~+/=-]+$/.test(token))
    return printWhySubcommandStopped(
      cli,
      `Expected a token on standard input. Pipe it from: ${formatGetTokenCommand('kubectl -n NAMESPACE')}`,
    );
  const loadResult = loadKubeconfig({ kubeconfig, contextName: context, env, findProxy: () => null });
  if (!loadResult.ok) return printWhySubcommandStopped(cli, buildKubeconfigRejection(loadResult.problem));
  const { server, config } = loadResult.value;
  const { caData, caFile, skipTLSVerify, tlsServerName } = config.getCurrentCluster() ?? {};
  let certificateAuthority = caData;
  try {
    certificateAuthority ||= caFile ? readFileSync(caFile, 'base64') : undefined;
  } catch (error) {
    return printWhySubcommandStopped(
      cli,
      `Cannot read the kubeconfig's certificate-authority file: ${getErrorMessage(error)}`,
    );
  }
  if (PRIVATE_HOST_PATTERN.test(new URL(server).hostname))
    log.warning(`GitHub-hosted runners cannot reach ${server}. Use a self-hosted runner or a tunnel`);
  const cluster = {
    server,
    'certificate-authority-data': certificateAuthority,
    'tls-server-name': tlsServerName || undefined,
    'insecure-skip-tls-verify': skipTLSVerify || undefined,
  };
  const contextEntry = {
    cluster: 'cluster',
    user: CI_SERVICE_ACCOUNT,
    namespace: namespace ?? loadResult.value.namespace,
  };
  const output = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': CI_SERVICE_ACCOUNT,
    clusters: [{ name: 'cluster', cluster }],
    users: [{ name: CI_SERVICE_ACCOUNT, user: { token } }],
    contexts: [{ name: CI_SERVICE_ACCOUNT, context: contextEntry }],
  };
  // GitHub's runner masks each line of a secret, such as `apiVersion: v1`, so the kubeconfig is a single line. It
  // bypasses the terminal's secret masking, which would hide the CA certificate of the user's own kubeconfig.
  process.stdout.write(`${JSON.stringify(output)}\n`);
  return EXIT_CODES.ok;
};
