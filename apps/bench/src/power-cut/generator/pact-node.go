package main

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"net/http"
	"time"
)

// The requests of pact-node. A test compares them with the real ones.

const level = "17"

const facts = "cpus=2 sockets=1 cores_per_socket=2 threads_per_core=1 memory_mib=499712 gpus=0 cpu_model=EPYC gpu_models=none interfaces=eth0 kernel=6.1.0 image=debian-12"

// A booted node waits only for this long, because a process cannot have a file for each of 100,000 nodes everywhere.
const firstWait = time.Second

func (b *boot) enroll() (*tls.Certificate, error) {
	received, err := b.expect(200, nil, request{
		path:      "/boot/enroll",
		headers:   http.Header{"Mac-Address": {b.macAddress()}, "Board-Serial": {b.name()}},
		bodyFor:   b.signingRequest,
		keepsBody: true,
	})
	if err != nil || b.job.IsReplay {
		return b.certificate, err
	}
	if received.field("pact-bound") != "yes" {
		b.hangUp()
	}
	block, _ := pem.Decode(received.body)
	if block == nil {
		return nil, errors.New("the enrollment has returned no certificate")
	}
	return &tls.Certificate{PrivateKey: b.nextKey, Certificate: [][]byte{block.Bytes}}, nil
}

// runPactNode plays a diskless node: `pact-node boot`, and `pact-node watch` until it waits.
func (b *boot) runPactNode(bundleHeaders http.Header) error {
	certificate, err := b.enroll()
	if err != nil {
		return err
	}
	fetched, err := b.expect(200, certificate, bundleRequest(bundle{}, bundleHeaders))
	if err != nil {
		return err
	}
	stored, err := bundle{}.next(fetched.body)
	if err != nil {
		return err
	}
	b.hangUp()
	report, err := b.call(certificate, request{
		path:    "/boot/self/report",
		headers: http.Header{"Pact-Facts": {facts}},
		body:    []byte("version " + stored.header["version"]),
	})
	// With 202, a member keeps the report until there is a leader.
	if err == nil && report.StatusCode != 202 {
		err = report.expect(204)
	}
	if err != nil {
		return err
	}
	b.waited = make(chan error, 1)
	go func() {
		deadline, cancel := context.WithTimeout(context.Background(), firstWait)
		defer cancel()
		received, err := b.open.send(deadline, waitRequest(stored, bundleHeaders))
		if err == nil {
			err = received.expect(204)
		} else if deadline.Err() != nil {
			err = nil
		}
		b.waited <- err
	}()
	return nil
}

func bundleRequest(stored bundle, headers http.Header) request {
	return request{path: bundlePath, headers: stored.wishes(headers), keepsBody: true}
}

func waitRequest(stored bundle, headers http.Header) request {
	headers.Set("If-Match", `"`+stored.header["stamp"]+`"`)
	headers.Set("Pact-Answer", "bundle")
	headers.Set("Pact-Booted", stored.header["sequence"])
	headers.Set("Pact-Boot", "0123456789ab")
	headers.Set("Pact-Wait", "240")
	return request{path: "/boot/self/changes", headers: stored.wishes(headers), keepsBody: true, held: 240 * time.Second}
}
