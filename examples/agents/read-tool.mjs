// Looks up a service's instance, and proposes to restart it. It needs the inputs `cloud` (a URL) and `service`.
import { done, fail, output, propose, readPacket } from 'mandate/agent';

const { inputs } = await readPacket();

// A read tool that you would give to your model. The output tells Mandate where the instance's ID came from.
async function findInstance(service) {
  const response = await fetch(`${inputs.cloud}/services/${service}`);
  const instance = await response.json();
  output({ name: 'instance', content: instance });
  return instance;
}

const { id } = await findInstance(inputs.service);
const { outcome, reason } = await propose({
  action: { kind: 'webhook', target: { url: `${inputs.cloud}/instances/${id}/restart` }, payload: { body: {} } },
});
if (outcome === 'completed') done(`Restarted ${id}.`);
else fail('NotRestarted', reason ?? outcome);
