<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <parent>
        <groupId>dev.quorate</groupId>
        <artifactId>quorate</artifactId>
        <version>0.4.0-SNAPSHOT</version>
        <relativePath>../../pom.xml</relativePath>
    </parent>

    <artifactId>quorate-backup-services</artifactId>
    <name>Quorate: backup/services</name>
    <description>The use cases of backups, the escrow and the recovery kit.</description>

    <dependencies>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-certs-base</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-certs-pki</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-etcd-manager-core</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-etcd-manager-services</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-backup-core</artifactId>
        </dependency>

        <dependency>
            <groupId>com.fasterxml.jackson.core</groupId>
            <artifactId>jackson-annotations</artifactId>
        </dependency>

        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-etcd-manager-core</artifactId>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
    </dependencies>
</project>
