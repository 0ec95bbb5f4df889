/**
 * The info-hash of a swarm without a content, in which Swarmkeeper peers find the machines that they can send to. Its ports are those
 * for offers. The list of contents leaves it out. It is "swarmkeeper machines" in ASCII.
 */
export const MACHINES_SWARM = '737761726d6b6565706572206d616368696e6573';
