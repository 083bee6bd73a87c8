package main

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"net/http"
	"time"
)

// The ways in which a node boots.
var boots = map[string]func(*boot) error{
	"grpc":    (*boot).streamConfig,
	"archive": (*boot).fetchArchive,
	"cached":  (*boot).fetchOwnParts,
	"records": (*boot).sendRecords,
	"pending": sendInventory(false),
	"patched": sendInventory(true),
	"enroll": func(b *boot) error {
		_, err := b.enroll()
		return err
	},
	"sequence":        func(b *boot) error { return b.runPactNode(http.Header{}) },
	"cached-sequence": func(b *boot) error { return b.runPactNode(withCache()) },
}

const bundlePath = "/boot/self/bundle"

func withCache() http.Header { return http.Header{"Pact-Cache": {"yes"}} }

func (b *boot) expect(status int, certificate *tls.Certificate, r request) (response, error) {
	received, err := b.call(certificate, r)
	if err != nil {
		return received, err
	}
	return received, received.expect(status)
}

func (b *boot) streamConfig() error {
	// A BootConfigRequest with node_id and vcluster_id.
	var message []byte
	for at, text := range []string{b.name(), "compute"} {
		message = append(append(message, byte((at+1)<<3|2), byte(len(text))), text...)
	}
	received, err := b.expect(200, b.certificate, request{
		path:    "/pact.stream.BootConfigService/StreamBootConfig",
		headers: http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}},
		body:    append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...),
	})
	if err != nil || b.job.IsReplay || received.field("grpc-status") == "0" {
		return err
	}
	return fmt.Errorf("gRPC status %s %.100s", received.field("grpc-status"), received.field("grpc-message"))
}

func (b *boot) fetchArchive() error {
	_, err := b.expect(200, b.certificate, request{path: "/boot/self.tar.zst"})
	return err
}

// fetchOwnParts is the member's share of a boot if a cache serves the public parts.
func (b *boot) fetchOwnParts() error {
	_, err := b.expect(200, b.certificate, request{path: bundlePath, headers: withCache()})
	return err
}

// sendRecords reports one `ssh NODE uptime`, on the connection of an earlier wait.
func (b *boot) sendRecords() error {
	common := fmt.Sprintf(`"at":%q,"person":"alice","session":"mjp3k2a1-4711`, time.Now().UTC().Format("2006-01-02T15:04:05.000Z"))
	body := fmt.Sprintf(`{"stream":"%016x","first":0,"records":[
{"type":"login",%[2]s","detail":"logged in as root from 10.0.3.1 with ED25519 SHA256:%043[3]d"},
{"type":"command",%[2]s/4712","detail":"uptime","exit_code":0},
{"type":"logout",%[2]s","detail":"logged out"}]}`, b.number, common, 0)
	received, err := b.watch.send(context.Background(), request{path: "/boot/self/records", body: []byte(body)})
	if err != nil {
		return err
	}
	return received.expect(204)
}
