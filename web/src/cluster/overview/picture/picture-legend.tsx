import { Fact, Facts } from '../../../components/card.tsx';

/** Says which component each part of the picture shows. */
export function PictureLegend() {
  return (
    <details class="picture-legend">
      <summary>The components in this picture</summary>
      <Facts>
        <Fact label="Peer Info Requester">
          A peer asks by UDP multicast, which reaches every instance (solid lines). Once it knows the master, it asks
          that one directly. Its Download Manager then fetches the chunks from other peers.
        </Fact>
        <Fact label="Peer Info Sender">
          Only the master answers (dashed line). Each instance counts its multicast requests and replies since it
          started.
        </Fact>
        <Fact label="Master and Slave Consensus System">
          The master sends each change to the slaves (prepare). Each instance stores it (ready). Once enough are ready,
          it takes effect (commit). The numbers name the last change at each step. If etcd keeps the log, the first two
          steps happen there.
        </Fact>
        <Fact label="DB Manager">
          It writes committed changes to <a href="/tables">PEER_INFO and CONTENTS</a>. With the Consensus System, it
          forms the DB Fault Tolerance System.
        </Fact>
        <Fact label="Cluster Fault Tolerance System">All instances exchange keepalives, and notice a dead master.</Fact>
        <Fact label="Master Election System">
          The slaves then elect a new master, which the picture replays in slow motion.
        </Fact>
      </Facts>
    </details>
  );
}
