package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"
)

// The ways in which a node boots.
var boots = map[string]func(*boot) error{
	"grpc":    (*boot).streamConfig,
	"archive": (*boot).fetchArchive,
	"cached":  (*boot).fetchOwnParts,
	"records": (*boot).sendRecords,
	"enroll": func(b *boot) error {
		_, err := b.enroll()
		return err
	},
	"sequence":        func(b *boot) error { return b.runPactNode(nil) },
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

func (b *boot) enroll() (*tls.Certificate, error) {
	received, err := b.expect(200, nil, request{
		path:      "/boot/enroll",
		headers:   http.Header{"Mac-Address": {b.macAddress()}, "Board-Serial": {b.name()}},
		body:      b.nextRequest,
		keepsBody: true,
	})
	if err != nil || b.job.IsReplay {
		return b.certificate, err
	}
	// Like curl, the node sends the whole chain.
	issued := &tls.Certificate{PrivateKey: b.nextKey}
	for block, rest := pem.Decode(received.body); block != nil; block, rest = pem.Decode(rest) {
		issued.Certificate = append(issued.Certificate, block.Bytes)
	}
	if issued.Certificate == nil {
		return nil, errors.New("the enrollment has returned no certificate")
	}
	return issued, nil
}

// runPactNode sends the requests of a diskless node: those of `pact-node boot`, and of `pact-node watch` until it waits.
func (b *boot) runPactNode(bundleHeaders http.Header) error {
	certificate, err := b.enroll()
	if err != nil {
		return err
	}
	bundle, err := b.expect(200, certificate, request{path: bundlePath, headers: bundleHeaders, keepsBody: true})
	if err != nil {
		return err
	}
	header, err := headerOf(bundle.body)
	if err != nil {
		return err
	}
	current := http.Header{"If-None-Match": {bundle.field("etag")}, "Pact-Applied": {header["sequence"]}, "Pact-Parts": {header["part"]}}
	if _, err = b.expect(304, certificate, request{path: bundlePath, headers: current}); err != nil {
		return err
	}
	report := request{path: "/boot/self/report", body: []byte("version " + header["sequence"] + "\n")}
	_, err = b.expect(204, certificate, report)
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

var unzippers = sync.Pool{New: func() any { return new(gzip.Reader) }}

// headerOf returns the fields in the file `header` of a bundle. The field `part` has the hashes of all parts.
func headerOf(bundle []byte) (map[string]string, error) {
	unzipper := unzippers.Get().(*gzip.Reader)
	defer unzippers.Put(unzipper)
	if err := unzipper.Reset(bytes.NewReader(bundle)); err != nil {
		return nil, err
	}
	for files := tar.NewReader(unzipper); ; {
		file, err := files.Next()
		if err != nil {
			return nil, fmt.Errorf("the bundle has no header: %w", err)
		}
		if file.Name != "header" {
			continue
		}
		text, err := io.ReadAll(files)
		fields := map[string]string{}
		for _, line := range strings.Split(string(text), "\n") {
			name, value, _ := strings.Cut(line, " ")
			if name == "part" {
				hash, _, _ := strings.Cut(value, " ")
				value = strings.TrimSpace(fields[name] + " " + hash)
			}
			fields[name] = value
		}
		return fields, err
	}
}
