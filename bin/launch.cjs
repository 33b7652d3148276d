// Checks the Node version, then loads the bundle. Old versions must be able to parse this file.
const needed = Number(require('../package.json').engines.node.replace(/\D/g, ''));
// Pipelines written for version 1.1 have this Node.js. The action runs on it, so the bundle does too.
const OLDEST_WORKING_VERSION = 24;

if (Number(process.versions.node.split('.')[0]) < OLDEST_WORKING_VERSION) {
  console.error(
    `canary-rollout needs Node.js ${needed} or later, but this is ${process.version}. Install a current version from https://nodejs.org`,
  );
  process.exitCode = 2;
} else {
  // As a container's PID 1, a process ignores SIGTERM until it has a handler. A pod that was deleted while the bundle
  // loaded would go on to start a rollout.
  if (process.pid === 1)
    process.on('SIGTERM', () => {
      if (process.listenerCount('SIGTERM') === 1) process.exit(130);
    });
  // The bundle is several megabytes, and most commands are short.
  require('node:module').enableCompileCache();
  require('../dist/cli/index.js');
}
